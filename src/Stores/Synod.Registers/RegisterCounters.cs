namespace Synod.Registers;

/// <summary>Figures of a node's registers since its start. Only the node writes them; any thread may read
/// them.</summary>
internal sealed class RegisterCounters
{
    /// <summary>Changes of this node's clients that have ended with an outcome.</summary>
    public long Changes { get; internal set; }

    /// <summary>Reads of this node's clients that have ended with a result.</summary>
    public long Reads { get; internal set; }

    /// <summary>Reads that had to write the value back.</summary>
    public long ReadsWrittenBack { get; internal set; }

    /// <summary>Rounds that this node has completed. Changes that wait together share a round.</summary>
    public long Rounds { get; internal set; }

    /// <summary>Rounds that needed one round trip, because their ballot was prepared before.</summary>
    public long RoundsPrepared { get; internal set; }

    /// <summary>Attempts that sent both phases in one message.</summary>
    public long ConditionalAccepts { get; internal set; }

    /// <summary>Attempts that failed because of a higher ballot, or a change that this node had missed.</summary>
    public long Refusals { get; internal set; }

    /// <summary>Changes that were forwarded to the owner of their key.</summary>
    public long Forwarded { get; internal set; }

    /// <summary>Rounds whose value this node has sent as a patch.</summary>
    internal long Patches { get; set; }

    /// <summary>Values and changes that it has sent whole afterwards, because a peer lacked the base.</summary>
    internal long BasesMissed { get; set; }

    /// <summary>Deleted registers that this node has removed from all acceptors.</summary>
    public long Removed { get; internal set; }

    /// <summary>
    /// Complete passes of catching up; see <see cref="RegisterOptions.CatchUpEvery"/>. After the first one, this node
    /// has all that was acknowledged before its start.
    /// </summary>
    public long CatchUps { get; internal set; }

    /// <summary>The passes that have begun. A change of members discards the one in progress.</summary>
    internal long CatchUpsBegun { get; set; }

    /// <summary>The value of <see cref="CatchUpsBegun"/> when the last complete pass had begun.</summary>
    internal long LastCompleteCatchUp { get; set; }

    /// <summary>Registers whose newest value this node has got by such a pass.</summary>
    public long CaughtUp { get; internal set; }

    /// <summary>Requests on several registers that have ended with a result.</summary>
    public long Transactions { get; internal set; }

    /// <summary>How often this node has begun to end a transaction whose coordinator seemed to have stopped.</summary>
    public long Recoveries { get; internal set; }

    /// <summary>Changes whose outcome is unknown to their clients.</summary>
    public long Unknown { get; internal set; }

    /// <summary>Requests that failed for any other reason.</summary>
    public long Failed { get; internal set; }

    /// <summary>Packets that were malformed, or that came from another configuration.</summary>
    public long PacketsRefused { get; internal set; }

    /// <summary>Packets that could not be sent, because a link was down or its queue was full.</summary>
    public long PacketsDropped { get; internal set; }
}
