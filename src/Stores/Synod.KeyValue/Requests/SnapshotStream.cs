using Synod.Engine.Requests;
using Synod.KeyValue.Archives;

namespace Synod.KeyValue.Requests;

/// <summary>
/// Reads one consistent snapshot of all keys and leases in etcd's format. The node pins the state when it accepts the
/// request. Then the apply actor provides slices between commands, as long as the reader accepts them. The request ends
/// with the last <see cref="Take"/>, or with <see cref="NodeRequest.Fail"/>. It needs the role root.
/// </summary>
internal abstract class SnapshotStream() : ReadRequest(linearizable: false)
{
    /// <summary>The readers of the node. The node sets this property when it accepts the request.</summary>
    internal SnapshotReaders? Readers { get; set; }

    /// <summary>Whether the reader accepts another slice now.</summary>
    public abstract bool HasRoom { get; }

    /// <summary>
    /// Whether the client is gone, so that the node can drop the request without a further call. It can become true on
    /// any thread.
    /// </summary>
    public abstract bool IsAbandoned { get; }

    /// <inheritdoc/>
    public sealed override void Run(OrderedStore store) => Readers!.Add(this, store);

    /// <summary>Called once before the first slice, when the state is pinned.</summary>
    public abstract void Begin(long revision);

    /// <summary>Receives the next slice of the snapshot.</summary>
    /// <param name="bytes">The bytes. They never change.</param>
    /// <param name="remaining">The number of bytes that follow; 0 for the last slice.</param>
    public abstract void Take(ReadOnlyMemory<byte> bytes, long remaining);
}
