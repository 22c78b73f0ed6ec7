using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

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
        public CommandDelivery Delivery;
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

    /// <inheritdoc cref="CommandDelivery.MarkSent"/>
    public void MarkSent(ulong sequence, Instant now, Ballot ballot, TimeSpan patience) =>
        _ring[sequence].Delivery.MarkSent(now, ballot, patience);

    /// <inheritdoc cref="CommandDelivery.IsDue"/>
    public bool NeedsSending(ulong sequence, Instant now, Ballot leader, bool leads)
    {
        ref var entry = ref _ring[sequence];
        return entry.Filled && entry.Delivery.IsDue(now, leader, leads);
    }

    /// <summary>Whether the client has waited too long. The failure says what is known about the outcome.</summary>
    public bool IsExpired(ulong sequence, Instant now, TimeSpan timeout, out Failure failure)
    {
        ref var entry = ref _ring[sequence];
        failure = entry.Delivery.IsSent ? Failure.TimedOut : Failure.NoLeader;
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
