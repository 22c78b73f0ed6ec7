using Synod.Paxos;

namespace Synod.Registers.Requests;

/// <summary>What a <see cref="TraceRequest"/> asks of the members. The numbers are part of the wire format.</summary>
internal enum TraceStep : byte
{
    /// <summary>They report registers.</summary>
    Report = 0,

    /// <summary>They also delay new transactions for a moment, unless they have just done so.</summary>
    Pause = 1,

    /// <summary>They forget the trace, and end its pause.</summary>
    End = 2,
}

/// <summary>
/// Finds the registers that transactions use while a caller copies registers one by one. The copy has only whole
/// transactions if it begins after the first request, reads every reported register again, and ends with an empty
/// report. See docs/internals/algorithms/transactions-over-registers.md. A trace has one request at a time.
/// </summary>
internal sealed class TransactionTrace
{
    /// <summary>
    /// Whether reports can be incomplete: the members have changed, or no quorum of them has kept the trace from its
    /// beginning. Read it after a request has ended.
    /// </summary>
    public bool IsBroken { get; internal set; }

    internal Ballot Id { get; set; }

    internal Configuration? Configuration { get; set; }

    /// <summary>For each voter, the id of its notes or None, and the number of its last report.</summary>
    internal (Ballot Notes, ulong Report)[] Witnesses { get; set; } = [];

    /// <summary>Whether the first request has ended. Notes that begin later can lack a register.</summary>
    internal bool HasBegun { get; set; }
}

/// <summary>One step of a <see cref="TransactionTrace"/>.</summary>
/// <param name="trace">The trace.</param>
/// <param name="step">The step.</param>
internal abstract class TraceRequest(TransactionTrace trace, TraceStep step) : RegisterRequest
{
    internal TransactionTrace Trace => trace;

    internal TraceStep Step => step;

    /// <summary>Called with the result, also if the trace is broken.</summary>
    /// <param name="keys">Registers that transactions have used. A key can be named several times.</param>
    public abstract void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys);
}
