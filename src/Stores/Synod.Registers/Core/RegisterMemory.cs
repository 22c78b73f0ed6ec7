using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Messages;

namespace Synod.Registers.Core;

/// <summary>
/// Decides whether the registers may grow. Only proposers refuse: an acceptor takes every value, because its copy must
/// be complete. So the members report their limits to each other, and the lowest one holds for all.
/// </summary>
internal sealed class RegisterMemory(RegisterContext context)
{
    /// <summary>A register keeps the outcome of a change. Up to this length, the outcome is no growth.</summary>
    private const int ShortOutcomeBytesMax = 128;

    /// <summary>Intents may exceed the limit by this part of it, and at least by the next constant.</summary>
    private const int IntentReserveDivisor = 16;
    private const long IntentReserveBytesMin = 1 << 20;

    /// <summary>Reports are repeated, because packets can be lost.</summary>
    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(1);

    /// <summary>By place; 0 before the first report. A limit stays while its member is down.</summary>
    private readonly long[] _limits = new long[context.Configuration.Voters.Count];
    private long _ownBytesMax = long.MaxValue;
    private long _reservedBytes;
    private long _lowestFullBytes = long.MaxValue;
    private MemberSet _listeners;

    /// <summary>
    /// As the outcome of <see cref="ChangeStatus.TooLarge"/>, it names the reason. A further status would be malformed
    /// for members of the last release.
    /// </summary>
    public static ReadOnlyMemory<byte> Refusal { get; } = "\0no memory"u8.ToArray();

    /// <summary>The lowest limit of all members.</summary>
    public long BytesMax { get; private set; } = long.MaxValue;

    /// <summary>When the next report is due.</summary>
    public Instant Next { get; private set; } = Instant.Never;

    /// <summary>
    /// Whether a transaction must not lock an absent register. That leaves a tombstone, which stays for a while.
    /// The reserve lets a deletion of several keys name absent ones, also in a store far above its limit.
    /// </summary>
    public bool RefusesTombstones => context.Acceptor.Bytes - IntentReserveBytes >= BytesMax
        && context.Acceptor.Tombstones.Bytes >= IntentReserveBytes;

    private long IntentReserveBytes => Math.Max(BytesMax / IntentReserveDivisor, IntentReserveBytesMin);

    /// <summary>Intents and the value that filled the store can take half of it.</summary>
    private long LockReserveBytes => 2 * IntentReserveBytes;

    /// <summary>Whether intents of this size fit into the free memory and the reserve.</summary>
    public bool HasRoomForIntents(long bytes) =>
        bytes - IntentReserveBytes <= Math.Max(0, BytesMax - context.Acceptor.Bytes);

    /// <summary>Whether a change must be refused, because it needs memory and there is none.</summary>
    public bool Refuses(ReadOnlyMemory<byte>? before, in ChangeResult result)
    {
        var bytes = context.Acceptor.Bytes + _reservedBytes;
        if (bytes < BytesMax)
        {
            _lowestFullBytes = long.MaxValue;
            return false;
        }
        if (!result.Writes || result.Payload is not { } after)
        {
            return false;
        }
        // The reserve begins at the lowest size of the full store, because that can be far above a lowered limit.
        _lowestFullBytes = Math.Clamp(_lowestFullBytes, BytesMax, bytes);
        if (result.IsLock && bytes - _lowestFullBytes < LockReserveBytes)
        {
            return false; // A program can need a lock before it deletes anything.
        }
        // An outcome may return what the change removes. With its framing, that can be longer than the removed bytes.
        var freed = (before?.Length ?? -1) - after.Length;
        return freed < 0 || result.Outcome.Length > (2L * freed) + ShortOutcomeBytesMax;
    }

    /// <summary>
    /// Counts a proposed value until this node's acceptor has it. Otherwise thousands of short changes with long
    /// results could pass the limit together.
    /// </summary>
    public void Reserve(KeyProposer key, int bytes)
    {
        _reservedBytes += bytes - key.ReservedBytes;
        key.ReservedBytes = bytes;
    }

    public void SetOwnLimit(long bytesMax)
    {
        if (bytesMax != _ownBytesMax)
        {
            (_ownBytesMax, Next) = (bytesMax, context.Now);
            FindLowest();
        }
    }

    /// <summary>Asks a voter for its limit. This is the shortest question that every release answers at once.</summary>
    public void Ask(NodeId peer) => Report(context.Configuration.PlaceOf(peer), asks: true);

    public void SetLink(in PeerEvent link)
    {
        if (context.Configuration.PlaceOf(link.From) is >= 0 and var place)
        {
            var listens = link.Kind == PeerEventKind.LinkUp;
            _listeners = listens ? _listeners.With(place) : MemberSet.Empty.With(place).ComplementIn(_listeners);
            Next = listens && _ownBytesMax != long.MaxValue ? context.Now : Next;
        }
    }

    /// <summary>Takes the report of a peer. Returns false if it is malformed.</summary>
    public bool TryTake(NodeId from, ulong bytesMax, ref ByteReader reader)
    {
        var asks = reader.Flag();
        if (reader.IsBad || bytesMax is 0 or > long.MaxValue)
        {
            return false;
        }
        var place = context.Configuration.PlaceOf(from);
        _limits[place] = (long)bytesMax;
        FindLowest();
        if (asks)
        {
            Report(place, asks: false);
        }
        return true;
    }

    public void Turn()
    {
        if (context.Now < Next)
        {
            return;
        }
        Next = Instant.Never;
        for (var place = 0; place < _limits.Length; place++)
        {
            if (_listeners.Contains(place))
            {
                Report(place, asks: _limits[place] == 0);
                Next = context.Now + ReportEvery;
            }
        }
    }

    private void Report(int place, bool asks)
    {
        MessageWriter.MemoryLimit(context.Outbox, _ownBytesMax, asks);
        context.Outbox.Send(context.Configuration.Voters[place], after: 0);
    }

    private void FindLowest()
    {
        BytesMax = _ownBytesMax;
        for (var place = 0; place < _limits.Length; place++)
        {
            if (_limits[place] > 0 && context.Members.IsVoter(context.Configuration.Voters[place]))
            {
                BytesMax = Math.Min(BytesMax, _limits[place]);
            }
        }
    }
}
