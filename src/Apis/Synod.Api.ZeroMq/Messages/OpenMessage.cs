using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Messages;

/// <summary>The incomplete message of a connection.</summary>
/// <param name="parser">Has its bytes, and counts them in the budget.</param>
/// <param name="budget">The memory for the messages of all clients.</param>
internal sealed class OpenMessage(MessageParser parser, ByteBudget budget) : IOpenRequest
{
    public ByteBudget Budget => budget;

    public ReadOnlySpan<byte> Received => parser.Received;

    public int MissingBytes => parser.MissingBytes;

    public bool LacksMemory => parser.LacksMemory;

    public void Release() => parser.Withdraw();

    public async Task ReserveAsync(int bytes, CancellationToken cancellation)
    {
        await budget.WaitForTurnAsync(cancellation).ConfigureAwait(false);
        parser.Reserve();
    }

    public void Append(ReadOnlySpan<byte> bytes) => parser.PutBack(bytes);
}
