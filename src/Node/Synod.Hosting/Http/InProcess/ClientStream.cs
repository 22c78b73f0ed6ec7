namespace Synod.Hosting.Http.InProcess;

/// <summary>The body of a response as its client reads it. The client closes it when it needs no more.</summary>
internal sealed class ClientStream(Stream inner, Action closed) : SequentialStream
{
    public override bool CanRead => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException closedPipe) when (cancellationToken.IsCancellationRequested)
        {
            // gRPC closes the response at the deadline of a call. That must not look like a broken connection.
            throw new OperationCanceledException("The call has ended.", closedPipe, cancellationToken);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            closed();
            inner.Dispose();
        }
        base.Dispose(disposing);
    }
}
