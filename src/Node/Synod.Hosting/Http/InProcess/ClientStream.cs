namespace Synod.Hosting.Http.InProcess;

/// <summary>The body of a response as its client reads it. The client closes it when it needs no more.</summary>
internal sealed class ClientStream(Stream inner, Action closed) : SequentialStream
{
    public override bool CanRead => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        inner.ReadAsync(buffer, offset, count, cancellationToken);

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
