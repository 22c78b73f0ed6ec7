using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>
/// Writes registers again without changing them. Their listed lengths limit how many are in progress. So do the bytes
/// that the last ones have moved, because only the promises show whether a peer lacks a value.
/// </summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rounds">Writes registers.</param>
/// <param name="ended">Gets the entry of each written register, and null for each failure.</param>
internal sealed class Rewrites(RegisterContext context, ChangeRounds rounds, Action<ScanEntry?> ended)
{
    /// <summary>Enough for two round trips on a long link. More bytes would only wait in its queue.</summary>
    private const int BytesMax = 2 << 20;
    private const int CountMin = 4;
    private const int CountMax = 1024;

    /// <summary>The least bytes for which the writes in progress count.</summary>
    private long _listedBytes;

    /// <summary>The writes in progress.</summary>
    public int Count { get; private set; }

    public bool HasRoom => Count < CountMin
        || (Count < CountMax && Math.Max(_listedBytes, Count * rounds.RepairBytes) < BytesMax);

    public void Begin(in ScanEntry entry)
    {
        var isHeld = context.Acceptor.AcceptedOf(entry.Key.Span) >= entry.Accepted;
        var bytes = entry.Length / (isHeld ? RepairRound.UnmovedPerMoved : 1);
        (Count, _listedBytes) = (Count + 1, _listedBytes + bytes);
        rounds.Add(entry.Key, KeyHash.Of(entry.Key.Span), new PendingChange
        {
            Request = new Rewrite(this, entry, bytes),
            Deadline = context.Now + context.Options.RequestTimeout,
        });
    }

    private void End(ScanEntry? written, int bytes)
    {
        (Count, _listedBytes) = (Count - 1, _listedBytes - bytes);
        ended(written);
    }

    private sealed class Rewrite(Rewrites owner, ScanEntry entry, int bytes) : ReadRequest(entry.Key)
    {
        internal override bool IsOfClient => false;

        internal override bool IsRepair => true;

        public override void Done(in RegisterView state) =>
            owner.End(entry with { HasPayload = state.Payload is not null }, bytes);

        public override void Fail(RegisterFailure failure) => owner.End(null, bytes);
    }
}
