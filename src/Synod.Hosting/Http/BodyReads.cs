using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Synod.Hosting.Http;

/// <summary>Reads the body of a request.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BodyReads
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
            .UnsafeRegister(static reader => ((PipeReader)reader!).CancelPendingRead(), body).ConfigureAwait(false);
        var read = await reading.ConfigureAwait(false);
        if (read.IsCanceled)
        {
            body.AdvanceTo(read.Buffer.Start);
            throw new OperationCanceledException(cancellationToken);
        }
        return read;
    }
}
