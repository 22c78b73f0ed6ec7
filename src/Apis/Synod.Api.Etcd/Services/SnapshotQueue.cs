using System.Threading.Channels;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Services;

/// <summary>A part of a snapshot.</summary>
/// <param name="Bytes">The bytes.</param>
/// <param name="Remaining">The number of bytes that follow in the snapshot.</param>
internal readonly record struct SnapshotSlice(ReadOnlyMemory<byte> Bytes, long Remaining);

/// <summary>A bounded queue of snapshot slices from the apply actor to one client.</summary>
internal sealed class SnapshotQueue : SnapshotStream
{
    private const int WaitingBytesMax = 1024 * 1024;

    private readonly Channel<SnapshotSlice> _slices = Channel.CreateUnbounded<SnapshotSlice>(
        new UnboundedChannelOptions { SingleWriter = true, SingleReader = true });

    private long _waitingBytes;

    private volatile bool _isAbandoned;

    /// <summary>The slices in order. After a failure, the reader throws its status.</summary>
    public ChannelReader<SnapshotSlice> Slices => _slices.Reader;

    /// <summary>The revision of the snapshot.</summary>
    public long Revision { get; private set; }

    /// <inheritdoc/>
    public override bool HasRoom => Interlocked.Read(ref _waitingBytes) < WaitingBytesMax;

    /// <inheritdoc/>
    public override bool IsAbandoned => _isAbandoned;

    /// <summary>Frees the room of a slice that was sent.</summary>
    public void Sent(int bytes) => Interlocked.Add(ref _waitingBytes, -bytes);

    /// <summary>Ends the snapshot, because the client no longer reads it.</summary>
    public void Abandon() => _isAbandoned = true;

    /// <inheritdoc/>
    public override void Begin(long revision) => Revision = revision;

    /// <inheritdoc/>
    public override void Take(ReadOnlyMemory<byte> bytes, long remaining)
    {
        Interlocked.Add(ref _waitingBytes, bytes.Length);
        _slices.Writer.TryWrite(new SnapshotSlice(bytes, remaining));
        if (remaining == 0)
        {
            _slices.Writer.Complete();
        }
    }

    /// <inheritdoc/>
    public override void Fail(Failure failure) => _slices.Writer.Complete(new CallRefusedException(
        failure != Failure.NoSpace ? EtcdErrors.Of(failure) : new GrpcStatus(
            GrpcCode.ResourceExhausted,
            "etcdserver: the snapshot was read too slowly, and writes need the space of its old versions. Save it to "
            + "a fast disk near the member, or repeat it when there are fewer writes")));
}
