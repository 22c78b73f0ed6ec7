using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Synod.Hosting.Http;

/// <summary>Both directions of a connection as one asynchronous stream. Disposal leaves the connection open.</summary>
internal sealed class TransportStream(IDuplexPipe transport) : SequentialStream
{
    /// <summary>Runs before bytes pass in either direction. It returns true if it aborts the connection.</summary>
    public Func<bool> Guard { get; set; } = static () => false;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
        // An OnDemandTransport passes a late cancellation on to the next read. That must not end the connection.
        while (read.IsCanceled)
        {
            transport.Input.AdvanceTo(read.Buffer.Start);
            read = await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        var isAborted = Guard();
        var count = isAborted ? 0 : (int)Math.Min(read.Buffer.Length, buffer.Length);
        var taken = read.Buffer.Slice(0, count);
        taken.CopyTo(buffer.Span);
        transport.Input.AdvanceTo(taken.End);
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var isAborted = Guard();
        if (!isAborted)
        {
            await transport.Output.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>TLS sends the alert of a failed handshake with this method.</summary>
    public override void Write(byte[] buffer, int offset, int count) =>
        transport.Output.Write(buffer.AsSpan(offset, count));
}
