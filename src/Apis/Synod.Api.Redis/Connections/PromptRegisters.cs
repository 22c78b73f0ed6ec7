using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Ends each request before a client gives up. By default, go-redis sends a command again after three seconds without
/// an answer, and redis-py after five. Both copies could then run.
/// </summary>
internal sealed class PromptRegisters(IRegisterNode node) : IRegisterNode
{
    /// <summary>How long a command waits for a majority, or for a busy key.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2.5);

    /// <summary>A command that has waited longer for anything else is refused, so both waits fit into 5 s.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(2.25);

    public string? Fault => node.Fault;

    public bool AllowsTransactions => node.AllowsTransactions;

    public void Submit(RegisterRequest request)
    {
        request.Patience = Patience;
        node.Submit(request);
    }
}
