namespace Synod.Paxos.Multi;

/// <summary>The immediate result of proposing a command.</summary>
public enum Proposal
{
    /// <summary>The command has a slot or waits for one. It may still be lost if this node stops leading.</summary>
    Taken,

    /// <summary>This node does not lead; nothing was done.</summary>
    NotLeading,

    /// <summary>Too many commands, or too many bytes of commands, wait for a slot; nothing was done.</summary>
    Full,

    /// <summary>The command is longer than <see cref="ReplicaOptions.CommandBytesMax"/>; nothing was done.</summary>
    TooLarge,
}
