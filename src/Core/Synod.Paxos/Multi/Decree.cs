namespace Synod.Paxos.Multi;

/// <summary>The kind of a decree.</summary>
public enum DecreeKind : byte
{
    /// <summary>Fills a gap in the log and changes nothing.</summary>
    NoOp = 1,

    /// <summary>A command for the state machine.</summary>
    Command = 2,

    /// <summary>A configuration of the cluster.</summary>
    Configuration = 3,

    /// <summary>
    /// A decree from a data directory of format 1, whose decrees had one more field. The value contains all its bytes.
    /// </summary>
    FirstFormat = 4,
}

/// <summary>The content of a slot.</summary>
/// <param name="Kind">The meaning of the value.</param>
/// <param name="Value">The command; empty in a no-op.</param>
public readonly record struct Decree(DecreeKind Kind, Value Value)
{
    /// <summary>A decree that changes nothing.</summary>
    public static Decree NoOp => new(DecreeKind.NoOp, default);

    /// <summary>
    /// The configuration that this decree puts in force; null if it changes no members. Only the direct successor
    /// counts, because a change that was computed from an older configuration would undo later ones.
    /// </summary>
    /// <param name="number">The number of the configuration in whose slot the decree is chosen.</param>
    public Configuration? SuccessorOf(ulong number) =>
        Kind == DecreeKind.Configuration && Configuration.FromValueOrNull(Value) is { } next
            && next.Number == number + 1 ? next : null;
}
