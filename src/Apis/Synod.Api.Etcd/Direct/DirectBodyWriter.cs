using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Direct;

/// <summary>Writes a <see cref="DirectBody"/>. It takes the place of Kestrel's writer for the response.</summary>
internal sealed class DirectBodyWriter(SplitConnection connection, DirectBody body) : PipeWriter
{
    private readonly PooledBuffer _written = new();

    /// <summary>Takes over the body of a response that has not begun. Null if only Kestrel can write it.</summary>
    public static DirectBodyWriter? TryTakeOver(HttpContext http) =>
        http.Features.Get<IHttp2StreamIdFeature>() is { } stream
        && http.Features.Get<SplitConnection>() is { } connection
        && connection.TakeBody(stream.StreamId) is { } body
            ? new DirectBodyWriter(connection, body)
            : null;

    /// <summary>Sends bytes without a wait and without a thread switch, if that is possible.</summary>
    public bool TrySend(ReadOnlySpan<byte> bytes) => connection.TrySend(body, bytes);

    /// <inheritdoc/>
    public override void Advance(int bytes) => _written.Advance(bytes);

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => _written.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => _written.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Task<bool> sent = null!;
        connection.Run(() => sent = body.Add(_written.WrittenMemory));
        // Kestrel's reset of the stream does not arrive while the client reads nothing.
        await using (cancellationToken.Register(CancelPendingFlush).ConfigureAwait(false))
        {
            await sent.ConfigureAwait(false);
        }
        _written.Return();
        cancellationToken.ThrowIfCancellationRequested();
        return new FlushResult(isCanceled: false, isCompleted: !await sent.ConfigureAwait(false));
    }

    /// <summary>Ends the body, because the client may have got a part of a message.</summary>
    public override void CancelPendingFlush() => connection.Run(body.End);

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => connection.Run(body.End);
}
