using Synod.Api.Redis.Protocol;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Connections;

/// <summary>The incomplete command of a connection. Its parser keeps the positions while the bytes are away.</summary>
internal sealed class OpenCommand(ReceiveBuffer buffer, RespParser parser, ByteBudget budget) : IOpenRequest
{
    public ByteBudget Budget => budget;

    public ReadOnlySpan<byte> Received => buffer.Span;

    public int MissingBytes => Math.Max(1, parser.EndOfOpenArgument - buffer.Span.Length);

    public bool LacksMemory { get; init; }

    public void Release() => buffer.Release();

    public async Task ReserveAsync(int bytes, CancellationToken cancellation)
    {
        await budget.WaitForTurnAsync(cancellation).ConfigureAwait(false);
        buffer.Begin(bytes);
    }

    public void Append(ReadOnlySpan<byte> bytes) => buffer.Append(bytes);
}
