using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;

namespace Synod.KeyValue;

/// <summary>
/// Renews leases and runs serializable reads while a long command pauses. A linearizable read waits, because another
/// member may have shown the revision of that command already.
/// </summary>
internal sealed class KeyValuePauses(OrderedStore store, LeaseKeeper leases) : PauseService
{
    /// <summary>The limits for unapplied decrees bound this set. The keeper knows its own expiries.</summary>
    private readonly SortedSet<long> _revoked = [];
    private bool _mayEndAnyLease;

    public override void Expect(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        var kind = reader.Begin();
        _mayEndAnyLease |= kind is CommandKind.FirstFormatExpire or CommandKind.LeaseLeader;
        if (kind == CommandKind.LeaseRevoke)
        {
            _revoked.Add(reader.LeaseRevoke());
        }
    }

    public override bool Admits(QueryRequest read) =>
        read is ReadRequest { Linearizable: false } ofKeys && ofKeys.MayRunInPause(store);

    /// <summary>A query of the remaining time waits, because it would show a lease whose expiry is chosen.</summary>
    public override bool Admits(ReadOnlyMemory<byte> question) =>
        !_mayEndAnyLease && LeaseMessages.TryReadQuestion(question, out _, out var renews) && renews;

    /// <summary>An unknown lease is pending too, because its grant can be among the expected commands.</summary>
    public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) =>
        leases.Answer(question, store, isPending: id => _revoked.Contains(id) || !store.TryGetLease(id, out _));
}
