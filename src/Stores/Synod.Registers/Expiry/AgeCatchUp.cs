using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Expiry;

/// <summary>
/// Raises this node's counts of times to live to those of one other member. A count is too low after a restart or a
/// stop of the clock, and when the node has got the value late. See docs/decisions/0063.
/// </summary>
/// <remarks>
/// A batch is one question for each key, and then a Scan. A peer answers only for the keys that it has, so the answer
/// to the Scan ends the batch.
/// </remarks>
internal sealed class AgeCatchUp(RegisterContext context, NodeId peer)
{
    /// <summary>Distinguishes its tickets from those of reads, rounds and other lists.</summary>
    public const ulong TicketFlag = 1UL << 63;

    private const int BatchKeysMax = 1024;

    /// <summary>Values count too, because the journal stores a new count together with its value.</summary>
    private const int BatchBytesMax = 128 << 10;

    /// <summary>A count lacks the delay of its answer. After a longer round trip, the key is asked for again.</summary>
    private static readonly TimeSpan SlowAnswer = TimeSpan.FromMilliseconds(100);

    private readonly List<byte[]> _batch = [];

    /// <summary>The keys of later batches. Null stands for all keys with a time to live.</summary>
    private Queue<byte[]>? _waiting;

    /// <summary>The ticket of the batch's Scan and of its first key. The other keys have the following ones.</summary>
    private ulong _ticket = (context.DrawTicket() >> 1) | TicketFlag;
    private Instant _clockStoppedAt = context.Expiries.StoppedAt;
    private Instant _resendAt;
    private TimeSpan _patience;

    public NodeId Peer => peer;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _batch.Count > 0 && CanAsk ? _resendAt : Instant.Never;

    /// <summary>Whether the disk is full. New counts then stay in memory.</summary>
    public bool IsDiskFull { get; set; }

    private bool CanAsk => context.Peers.IsUp(peer);

    /// <summary>Asks for a key whose count may be too low.</summary>
    public void Add(ReadOnlySpan<byte> key)
    {
        _waiting?.Enqueue(key.ToArray());
        if (_waiting?.Count > context.Expiries.Count + BatchKeysMax)
        {
            _waiting = null; // Otherwise the queue would grow for as long as the peer is away.
        }
    }

    /// <summary>Takes the peer's count for a key of the batch.</summary>
    public void Take(ulong ticket, Instant askedAt, in Age age)
    {
        var key = ticket - _ticket < (ulong)_batch.Count ? _batch[(int)(ticket - _ticket)] : null;
        if (key is null || !context.Expiries.TryRaise(context.Now, key, KeyHash.Of(key), age))
        {
            return;
        }
        if (!IsDiskFull)
        {
            context.Acceptor.RecordAge(key);
        }
        if (askedAt + SlowAnswer < context.Now)
        {
            Add(key);
        }
    }

    /// <summary>Takes the answer to the Scan.</summary>
    public void EndBatch(ulong ticket)
    {
        if (ticket == _ticket)
        {
            _ticket += BatchKeysMax;
            _batch.Clear();
        }
    }

    /// <summary>Sends the next batch, or repeats one that got no answer.</summary>
    public void Turn()
    {
        if (_clockStoppedAt != context.Expiries.StoppedAt)
        {
            (_clockStoppedAt, _waiting) = (context.Expiries.StoppedAt, null);
        }
        if (!CanAsk)
        {
            (_resendAt, _patience) = (context.Now, context.Options.ResendAfter);
            return;
        }
        if (_batch.Count == 0)
        {
            FillBatch();
        }
        if (_batch.Count == 0 || context.Now < _resendAt)
        {
            return;
        }
        for (var i = 0; i < _batch.Count; i++)
        {
            MessageWriter.AgeQuery(context.Outbox, _ticket + (ulong)i, context.Now, _batch[i]);
            context.Outbox.Send(peer, after: 0);
        }
        MessageWriter.Scan(context.Outbox, _ticket, prefix: [byte.MaxValue], from: default, countMax: 1);
        context.Outbox.Send(peer, after: 0);
        // The pause grows, because the batch may still wait in the queue of a slow link.
        _resendAt = context.Now + _patience;
        _patience = _patience < context.Options.RequestTimeout ? _patience * 2 : _patience;
    }

    private void FillBatch()
    {
        _waiting ??= context.Expiries.Keys();
        var bytes = 0;
        while (_batch.Count < BatchKeysMax && bytes < BatchBytesMax && _waiting.TryDequeue(out var key))
        {
            _batch.Add(key);
            bytes += key.Length + context.Acceptor.LengthOf(key);
        }
        if (_batch.Count > 0 && _waiting.Count == 0)
        {
            _waiting.TrimExcess();
        }
        (_resendAt, _patience) = (context.Now, context.Options.ResendAfter);
    }
}
