using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// The commands of this node's clients that are in progress. They are kept until they are answered, so that a new
/// leader can get them again. Sessions prevent a command from running twice.
/// </summary>
internal sealed class Outstanding(int limit)
{
    private struct Entry
    {
        public Value Command;
        public Instant Since;
        public Instant SentAt;
        public TimeSpan Patience;
        public Ballot Ballot;
        public bool Sent;
        public bool Filled;
    }

    private readonly SequenceRing<Entry> _ring = new();
    private readonly int _limit = limit is > 0 and <= SessionTable.Window
        ? limit
        : throw new ArgumentException(
            $"{nameof(NodeOptions.OutstandingMax)} must be from 1 to {SessionTable.Window}, which is as far as a session remembers.");

    /// <summary>The bytes of the commands in progress.</summary>
    public long Bytes { get; private set; }

    /// <summary>The lowest number that may still be unanswered.</summary>
    public ulong First { get; private set; } = 1;

    /// <summary>The number of the next command.</summary>
    public ulong Next { get; private set; } = 1;

    /// <summary>Whether another command fits.</summary>
    public bool HasRoom => Next - First < (ulong)_limit;

    /// <summary>An upper bound of the number of commands in progress.</summary>
    public int Count => (int)(Next - First);

    public ulong Add(in Value command, Instant now)
    {
        Check.That(HasRoom && Next - First < SessionTable.Window);
        _ring.Reserve(First, Next + 1);
        ref var entry = ref _ring[Next];
        entry = new Entry { Command = command, Since = now, Filled = true };
        Bytes += command.Length;
        return Next++;
    }

    /// <summary>All commands below this number are answered.</summary>
    public void Answered(ulong below)
    {
        while (First < below && First < Next)
        {
            Forget(First);
            First++;
        }
    }

    public Value CommandOf(ulong sequence) => _ring[sequence].Command;

    /// <summary>
    /// The command was sent to the leader under <paramref name="ballot"/>. The ballot is none if this node knows only a
    /// member that is connected to the leader.
    /// </summary>
    public void MarkSent(ulong sequence, Instant now, Ballot ballot, TimeSpan patience)
    {
        ref var entry = ref _ring[sequence];
        // Additional copies do not make a slow leader faster, so the wait before each copy is twice as long as the
        // previous one.
        entry.Patience = entry.Sent && entry.Ballot == ballot ? entry.Patience * 2 : patience;
        entry.Sent = true;
        entry.SentAt = now;
        entry.Ballot = ballot;
    }

    /// <summary>
    /// Whether the command should be sent to the leader, for the first time or again: it was never sent, or sent under
    /// another ballot, or sent to another node that has not answered for too long. A command that this node proposed
    /// itself is not lost while this node leads under the same ballot.
    /// </summary>
    public bool NeedsSending(ulong sequence, Instant now, Ballot leader, bool leads)
    {
        ref var entry = ref _ring[sequence];
        return entry.Filled &&
            (!entry.Sent || entry.Ballot != leader || (!leads && now - entry.SentAt >= entry.Patience));
    }

    /// <summary>Whether the client has waited too long. The failure says what is known about the outcome.</summary>
    public bool IsExpired(ulong sequence, Instant now, TimeSpan timeout, out Failure failure)
    {
        ref var entry = ref _ring[sequence];
        failure = entry.Sent ? Failure.TimedOut : Failure.NoLeader;
        return entry.Filled && now - entry.Since >= timeout;
    }

    /// <summary>The command will not be sent again.</summary>
    public void Forget(ulong sequence)
    {
        Bytes -= _ring[sequence].Command.Length;
        _ring[sequence] = default;
    }

    /// <summary>Starts from number 1 for a new session.</summary>
    public void Restart()
    {
        _ring.Clear();
        Bytes = 0;
        First = 1;
        Next = 1;
    }
}
