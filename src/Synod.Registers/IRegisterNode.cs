using Synod.Registers.Requests;

namespace Synod.Registers;

/// <summary>Executes requests on registers. Any thread may call it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRegisterNode
{
    /// <summary>Why the registers have stopped, or null. Only a restart of the process starts them again.</summary>
    string? Fault { get; }

    /// <summary>Whether all members understand a <see cref="TransactionRequest"/>. Otherwise it fails.</summary>
    bool AllowsTransactions => false;

    /// <summary>
    /// Finds out whether a member really lacks transactions. <see cref="AllowsTransactions"/> can also be false because
    /// this node is behind. A caller must not do without a transaction for that reason.
    /// </summary>
    /// <param name="ended">
    /// Called once, on any thread. It gets false if transactions are allowed by now, or if no answer came in time.
    /// </param>
    void ConfirmOlderMember(Action<bool> ended) => ended(!AllowsTransactions);

    /// <summary>
    /// Starts a request. If the node cannot take it, for example because a queue is full, the request fails within this
    /// call.
    /// </summary>
    void Submit(RegisterRequest request);
}
