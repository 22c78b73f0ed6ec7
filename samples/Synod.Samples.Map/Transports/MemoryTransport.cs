using System.Collections.Concurrent;
using Synod.Paxos;

/// <summary>Connects members that are threads of one process.</summary>
internal sealed class MemoryTransport(NodeId self) : IWaitingTransport
{
    private const int QueuedFramesMax = 1000;

    private static readonly ConcurrentDictionary<NodeId, BlockingCollection<byte[]>> Inboxes = [];

    private byte[]? _arrived;

    public void Send(NodeId receiver, byte[] frame) => InboxOf(receiver).TryAdd(frame);

    public byte[]? Receive()
    {
        WaitForFrame(TimeSpan.Zero);
        var frame = _arrived;
        _arrived = null;
        return frame;
    }

    public void WaitForFrame(TimeSpan timeout) =>
        _arrived ??= InboxOf(self).TryTake(out var frame, timeout) ? frame : null;

    private static BlockingCollection<byte[]> InboxOf(NodeId node) => Inboxes.GetOrAdd(node, _ => new(QueuedFramesMax));
}
