using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>A message of this node, until its answers are complete.</summary>
internal sealed class RelayCall(ReadOnlyMemory<byte> message, bool isTracked)
{
    public ReadOnlyMemory<byte> Message => message;

    public bool IsTracked => isTracked;

    public Instant SentAt { get; set; }

    /// <summary>The peers that were sent the message and can still answer.</summary>
    public List<RelayPeer> Awaited { get; } = [];

    public List<NodeId> Answered { get; } = [];

    public List<ReadOnlyMemory<byte>> Answers { get; } = [];

    public TaskCompletionSource<RelayResult> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>The messages of this node that wait for their turn or for answers.</summary>
/// <param name="firstTicket">A random number. Otherwise a late answer could match a message after a restart.</param>
/// <param name="patience">How long a message waits for a member that the majority does not need.</param>
/// <param name="timeout">How long a tracked message waits for a majority.</param>
/// <param name="wake">Wakes the relay.</param>
internal sealed class RelayCalls(ulong firstTicket, TimeSpan patience, TimeSpan timeout, Action wake)
{
    private const int WaitingMax = 65_536;

    /// <summary>Further messages wait while so many lack answers. Otherwise the links would drop them.</summary>
    private const int SentMax = 1024;

    private const int SentBytesMax = 1 << 20;

    private static readonly RelayResult NotSent = new(WasSent: false, HasMajority: false, []);

    private readonly Mailbox<RelayCall> _waiting = new(WaitingMax, wake);
    private readonly Dictionary<ulong, RelayCall> _sent = [];
    private ulong _ticket = firstTicket;
    private long _sentBytes;
    private int _isClosed;

    public bool CanSend => _waiting.Count > 0 && _sent.Count < SentMax && _sentBytes < SentBytesMax;

    /// <summary>Any thread may call it.</summary>
    public Task<RelayResult> Add(RelayCall call)
    {
        if (!_waiting.TryPost(call))
        {
            return Task.FromResult(NotSent);
        }
        if (Volatile.Read(ref _isClosed) == 1)
        {
            EndWaiting(); // Posting is a full memory fence, so this thread or the closing one empties the queue.
        }
        return call.Ended.Task;
    }

    public bool TryTakeNext(Instant now, out RelayCall call, out ulong ticket)
    {
        (call, ticket) = (null!, unchecked(_ticket + 1));
        if (!CanSend || !_waiting.TryTake(out call))
        {
            return false;
        }
        call.SentAt = now;
        _sent[_ticket = ticket] = call;
        _sentBytes += call.Message.Length;
        return true;
    }

    public void TakeAnswer(RelayPeer from, ulong ticket, ReadOnlyMemory<byte> answer)
    {
        if (_sent.TryGetValue(ticket, out var call) && call.Awaited.Remove(from))
        {
            call.Answered.Add(from.Id);
            call.Answers.Add(answer.ToArray());
        }
        // A peer that still works through old messages would delay each new one.
        from.IsLate &= call is null && unchecked(_ticket - ticket) >= SentMax;
    }

    public void LinkDown(RelayPeer peer)
    {
        foreach (var call in _sent.Values)
        {
            call.Awaited.Remove(peer);
        }
    }

    /// <summary>Ends the messages that need no further answer. Returns when it is due next.</summary>
    public Instant EndComplete(Instant now, Func<IEnumerable<NodeId>, bool> isMajority)
    {
        var next = Instant.Never;
        foreach (var (ticket, call) in _sent)
        {
            var hasMajority = isMajority(call.Answered);
            var due = call.Awaited.Count == 0 ? now
                : !hasMajority ? call.SentAt + (call.IsTracked ? timeout : patience)
                : call.Awaited.TrueForAll(static peer => peer.IsLate) ? now
                : call.SentAt + patience;
            if (now < due)
            {
                next = Instant.Min(next, due);
                continue;
            }
            call.Awaited.ForEach(static peer => peer.IsLate = true);
            _sent.Remove(ticket);
            _sentBytes -= call.Message.Length;
            call.Ended.SetResult(new RelayResult(WasSent: true, hasMajority, call.Answers));
        }
        return next;
    }

    public void Close()
    {
        Interlocked.Exchange(ref _isClosed, 1);
        EndWaiting();
        foreach (var call in _sent.Values)
        {
            call.Ended.SetResult(new RelayResult(WasSent: true, HasMajority: false, call.Answers));
        }
        _sent.Clear();
    }

    private void EndWaiting()
    {
        while (_waiting.TryTake(out var call))
        {
            call.Ended.SetResult(NotSent);
        }
    }
}
