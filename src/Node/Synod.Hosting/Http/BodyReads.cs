using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>Reads the body of a request.</summary>
internal static class BodyReads
{
    /// <summary>
    /// Like <see cref="PipeReader.ReadAsync"/>. Kestrel gets no token, because it takes a read that has thrown for one
    /// in progress. It would then log an error when it discards the rest of an HTTP/1.1 body.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<ReadResult> ReadAsync(PipeReader body, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var reading = body.ReadAsync(CancellationToken.None);
        await using var cancel = (reading.IsCompleted ? CancellationToken.None : cancellationToken)
            .UnsafeRegister(static reader => Cancel((PipeReader)reader!), body).ConfigureAwait(false);
        var read = await reading.ConfigureAwait(false);
        if (read.IsCanceled)
        {
            body.AdvanceTo(read.Buffer.Start);
            throw new OperationCanceledException(cancellationToken);
        }
        return read;
    }

    /// <summary>
    /// The same for the body of a request. A failed read also ends an HTTP/1 connection, because Kestrel still takes
    /// it for one in progress. Otherwise Kestrel would log an error when it reads the rest or the next request.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal static async ValueTask<ReadResult> ReadAsync(HttpContext http, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(http.Request.BodyReader, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            if (!HttpProtocol.IsHttp2(http.Request.Protocol))
            {
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            }
            if (e is not BadHttpRequestException)
            {
                http.Abort(); // Kestrel learns of a broken connection only later.
            }
            throw;
        }
    }

    private static void Cancel(PipeReader body)
    {
        try
        {
            body.CancelPendingRead();
        }
        catch (IOException)
        {
            // The client has aborted its HTTP/2 stream, so the read fails by itself.
        }
    }
}
