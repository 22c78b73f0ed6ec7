using Synod.Contracts;

namespace Synod.Engine.Requests;

/// <summary>
/// One request of a client. Exactly one of its end methods is called, and only once. The call comes from an actor of
/// the node, or from the submitting thread if the node refuses the request at once. An end method must be short and
/// must not block or throw.
/// </summary>
internal abstract class NodeRequest
{
    /// <summary>The caller. The engine does not check it; the state machine can.</summary>
    public Caller Caller { get; set; } = Caller.Anonymous;

    /// <summary>The request has no result.</summary>
    public abstract void Fail(Failure failure);
}

/// <summary>A command that is to be chosen and applied.</summary>
/// <param name="command">The bytes of the command; they must not change after this call.</param>
internal abstract class CommandRequest(ReadOnlyMemory<byte> command) : NodeRequest
{
    /// <summary>The bytes of the command.</summary>
    public ReadOnlyMemory<byte> Command { get; protected set; } = command;

    /// <summary>
    /// The client's id of the command, or null. With an id, a retry is answered with a <see cref="KeptOutcome"/> and
    /// does not run the command again. Without one, a retry is a new command.
    /// </summary>
    public ClientCommandId? Client { get; init; }

    /// <summary>The command is applied right after this call, and only this request gets its outcome.</summary>
    internal virtual void BeforeApply(IStateMachine state)
    {
    }

    /// <summary>The command was chosen, and this node has just applied it.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="state">The state right after the command, or after the retry; may be read during the call.</param>
    public abstract void Applied(Outcome outcome, IStateMachine state);
}

/// <summary>A read of the state, carried out by the apply actor.</summary>
/// <param name="linearizable">
/// Whether the read must see every command that was acknowledged before the read began. Otherwise it sees the present
/// state of this node.
/// </param>
internal abstract class QueryRequest(bool linearizable) : NodeRequest
{
    /// <summary>Whether the read must see every command that was acknowledged before the read began.</summary>
    public bool Linearizable { get; } = linearizable;

    /// <summary>The state is recent enough: read it now.</summary>
    /// <param name="state">The state; may be read during the call.</param>
    public abstract void Run(IStateMachine state);
}

/// <summary>
/// A question that only the leader can answer, from memory that is not replicated. The leader's
/// <see cref="StateMachineService"/> answers it after a quorum has confirmed the leader's ballot. Nothing is written to
/// any disk.
/// </summary>
/// <param name="question">The bytes of the question, at most <see cref="BytesMax"/>.</param>
internal abstract class LeaderQuery(ReadOnlyMemory<byte> question) : NodeRequest
{
    /// <summary>The most bytes of a question or an answer.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>The bytes of the question.</summary>
    public ReadOnlyMemory<byte> Question { get; } = question;

    /// <summary>The leader has answered.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="age">An upper bound of the time since the leader gave the answer.</param>
    /// <returns>False if the answer makes no sense; the question is then sent again.</returns>
    public abstract bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age);
}
