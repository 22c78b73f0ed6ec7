namespace Synod.Paxos.Drivers;

/// <summary>The state that a <see cref="ReplicatedLog"/> replicates. It is in memory, and begins empty.</summary>
public interface IStateMachine
{
    /// <summary>
    /// Runs a command, and returns its result. Every member must do the same, so use no clock and no random number.
    /// Refuse a bad command with a result: an exception stops every member, also after a restart.
    /// </summary>
    Value Apply(Value command);

    /// <summary>
    /// The whole state as new bytes, at most <see cref="ReplicatedLog.StateBytesMax"/>. Equal states give equal bytes.
    /// </summary>
    Value Save();

    /// <summary>Replaces the whole state by one that <see cref="Save"/> has returned on any member.</summary>
    void Restore(Value state);
}
