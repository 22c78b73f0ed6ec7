using Synod.Registers.Requests;

namespace Synod.Registers;

/// <summary>Executes requests on registers. Any thread may call it.</summary>
internal interface IRegisterNode
{
    /// <summary>Why the registers have stopped, or null. Only a restart of the process starts them again.</summary>
    string? Fault { get; }

    /// <summary>Whether the registers take a <see cref="TransactionRequest"/>. Otherwise it fails.</summary>
    bool AllowsTransactions => true;

    /// <summary>Unused: the handshake refuses a member that lacks transactions.</summary>
    /// <param name="ended">Called once, on any thread, with whether such a member exists.</param>
    void ConfirmOlderMember(Action<bool> ended) => ended(false);

    /// <summary>
    /// Starts a request. If the node cannot take it, for example because a queue is full, the request fails within this
    /// call.
    /// </summary>
    void Submit(RegisterRequest request);
}
