using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Expiry;

/// <summary>
/// Raises this node's counts of times to live to those of one other member. A count is too low after a restart or a
/// stop of the clock, and when the node has got the value late. See docs/decisions/0038.
/// </summary>
/// <remarks>
/// For all keys, it asks for the peer's <see cref="AgeRuns"/>. Single keys follow in batches. A batch is one question
/// for each key, and then a Scan. A peer answers only for the keys that it has, so the answer to the Scan ends it.
/// </remarks>
internal sealed class AgeCatchUp(RegisterContext context, NodeId peer)
{
    /// <summary>Distinguishes its tickets from those of reads, rounds and other lists.</summary>
    public const ulong TicketFlag = 1UL << 63;

    private const int BatchKeysMax = 1024;
    private const int BatchBytesMax = 128 << 10;

    /// <summary>A count lacks the delay of its answer. After a longer round trip, the key is asked for again.</summary>
    private static readonly TimeSpan SlowAnswer = TimeSpan.FromMilliseconds(100);

    /// <summary>The peer serves no client while it sorts its ages. An early repetition would double that.</summary>
    private static readonly TimeSpan SortTimePerKey = TimeSpan.FromMicroseconds(1);

    private readonly List<byte[]> _batch = [];

    /// <summary>
    /// The keys of later batches. Null stands for all keys with a time to live. A new voter has those only after the
    /// change of members.
    /// </summary>
    private Queue<byte[]>? _waiting = context.IsChanging && !context.WasVoter(peer) ? [] : null;

    /// <summary>The ticket of the batch's Scan and of its first key. The other keys have the following ones.</summary>
    private ulong _ticket = (context.DrawTicket() >> 1) | TicketFlag;
    private Instant _clockStoppedAt = context.Expiries.StoppedAt;
    private Instant _resendAt;
    private TimeSpan _patience;

    /// <summary>When the open question for runs was first sent; null without one.</summary>
    private Instant? _runsAskedAt;

    /// <summary>The round trip of the last runs, if the node asks again because they were slow.</summary>
    private TimeSpan? _slowRoundTrip;

    public NodeId Peer => peer;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => IsAsking && CanAsk ? _resendAt : Instant.Never;

    private bool IsAsking => _batch.Count > 0 || _runsAskedAt is not null;

    private TimeSpan SortTime => _runsAskedAt is null ? TimeSpan.Zero : SortTimePerKey * context.Expiries.Count;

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
        if (askedAt + SlowAnswer < context.Now)
        {
            Add(key);
        }
    }

    /// <summary>Takes the peer's counts for all keys.</summary>
    public void Take(ulong ticket, List<AgeRun> runs)
    {
        if (ticket != _ticket || _runsAskedAt is not { } askedAt)
        {
            return;
        }
        var unproven = new Queue<byte[]>();
        var hasRaised = false;
        foreach (var (entry, least) in new AgeRuns(context.Expiries, context.Now).Match(runs))
        {
            if (least is null)
            {
                unproven.Enqueue(entry.KeyBytes);
                continue;
            }
            var age = new Age(entry.Stamp, least.Value, null);
            hasRaised |= context.Expiries.TryRaise(context.Now, entry.KeyBytes, entry.Hash, age);
        }
        // The borders of runs move, so nearly each answer raises some count. That alone would never end the questions.
        var roundTrip = context.Now - askedAt;
        var isQuicker = _slowRoundTrip is not { } before || roundTrip + SlowAnswer < before;
        var asksAgain = hasRaised && isQuicker && roundTrip > SlowAnswer + SortTime;
        _slowRoundTrip = asksAgain ? roundTrip : null;
        _waiting = asksAgain ? null : unproven;
        EndBatch(ticket);
    }

    /// <summary>Takes the answer to the Scan.</summary>
    public void EndBatch(ulong ticket)
    {
        if (ticket == _ticket)
        {
            _ticket += BatchKeysMax;
            _batch.Clear();
            _runsAskedAt = null;
        }
    }

    /// <summary>Sends the next batch, or repeats one that got no answer.</summary>
    public void Turn()
    {
        if (_clockStoppedAt != context.Expiries.StoppedAt)
        {
            (_clockStoppedAt, _waiting) = (context.Expiries.StoppedAt, null);
            _slowRoundTrip = null;
            EndBatch(_ticket); // Its answer can be from before the stop.
        }
        if (!CanAsk)
        {
            (_resendAt, _patience) = (context.Now, context.Options.ResendAfter);
            return;
        }
        if (!IsAsking)
        {
            BeginQuestion();
        }
        if (!IsAsking || context.Now < _resendAt)
        {
            return;
        }
        Send();
        // The pause grows, because the batch may still wait in the queue of a slow link.
        _resendAt = context.Now + _patience + SortTime;
        _patience = _patience < context.Options.RequestTimeout ? _patience * 2 : _patience;
    }

    private void BeginQuestion()
    {
        (_resendAt, _patience) = (context.Now, context.Options.ResendAfter);
        if (_waiting is null && context.Expiries.Count > 0)
        {
            _runsAskedAt = context.Now;
            return;
        }
        _waiting ??= [];
        var bytes = 0;
        while (_batch.Count < BatchKeysMax && bytes < BatchBytesMax && _waiting.TryDequeue(out var key))
        {
            if (!CanWait(key))
            {
                _batch.Add(key);
                bytes += key.Length;
            }
        }
        if (_batch.Count > 0 && _waiting.Count == 0)
        {
            _waiting.TrimExcess();
        }
    }

    /// <summary>A new voter gets counts with its pages. After the change, it asks each member for all keys.</summary>
    private bool CanWait(byte[] key) => context.IsChanging && !context.WasVoter(context.Self)
        && context.Expiries.Find(key) is { WasRaised: true };

    private void Send()
    {
        if (_runsAskedAt is not null)
        {
            MessageWriter.AgesQuery(context.Outbox, _ticket);
            context.Outbox.Send(peer, after: 0);
            return;
        }
        for (var i = 0; i < _batch.Count; i++)
        {
            MessageWriter.AgeQuery(context.Outbox, _ticket + (ulong)i, context.Now, _batch[i]);
            context.Outbox.Send(peer, after: 0);
        }
        MessageWriter.Scan(context.Outbox, _ticket, prefix: [byte.MaxValue], from: default, countMax: 1);
        context.Outbox.Send(peer, after: 0);
    }
}
