using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.LeaderQueries;

/// <summary>A command that only the leader under that ballot may propose.</summary>
internal readonly record struct LeaderCommand(Ballot Leader, ReadOnlyMemory<byte> Bytes);

/// <summary>What the core actor and the apply actor share about the leadership of this node.</summary>
internal sealed class LeadershipState(NodeOptions options, Action wakeCore, Action wakeApply)
{
    private const int CommandsMax = 8;

    private sealed record Leadership(Ballot Ballot);

    private Leadership _leadership = new(Ballot.None);

    /// <summary>
    /// The ballot under which this node leads; none if it does not lead. The core actor writes it before it posts the
    /// decrees of a turn. Otherwise the apply actor could apply decrees of a later leader while this property still
    /// shows the lost ballot.
    /// </summary>
    public Ballot Leader
    {
        get => Volatile.Read(ref _leadership).Ballot;
        set
        {
            if (value != _leadership.Ballot)
            {
                Volatile.Write(ref _leadership, new Leadership(value));
                wakeApply();
            }
        }
    }

    /// <summary>See <see cref="IServiceHost.Arrivals"/>. The core actor writes it.</summary>
    public int Arrivals
    {
        get => Volatile.Read(ref field);
        set
        {
            Volatile.Write(ref field, value);
            wakeApply();
        }
    }

    /// <summary>From the apply actor: commands to propose as the leader.</summary>
    public Mailbox<LeaderCommand> Commands { get; } = new(CommandsMax, wakeCore);

    /// <summary>From the apply actor: answers for the nodes that asked.</summary>
    public Mailbox<(NodeId To, LeaderReply Reply)> Replies { get; } = new(options.WaitingReadsMax, wakeCore);
}
