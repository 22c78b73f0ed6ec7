using System.Buffers.Binary;
using System.Globalization;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>Receives the events of a monitored socket, such as a lost connection.</summary>
internal sealed class MonitorPort : Port
{
    private const int EventBytes = 6;
    private static long _count;

    private readonly Action<ZmqEvents, int> _report;

    private MonitorPort(ZmqSocket socket, Action<ZmqEvents, int> report)
        : base(socket) => _report = report;

    /// <summary>Begins to monitor a socket.</summary>
    /// <param name="context">The context of the socket.</param>
    /// <param name="monitored">The socket.</param>
    /// <param name="events">The events to receive.</param>
    /// <param name="report">
    /// Called with each event and its value, which is a file descriptor for a lost connection.
    /// </param>
    public static MonitorPort Open(
        ZmqContext context, ZmqSocket monitored, ZmqEvents events, Action<ZmqEvents, int> report)
    {
        var endpoint = string.Create(
            CultureInfo.InvariantCulture, $"inproc://synod.monitor.{Interlocked.Increment(ref _count)}");
        // This socket is opened first, because events without a reader would block a thread of libzmq.
        var socket = new ZmqSocket(context, ZmqSocketType.Pair);
        monitored.Monitor(endpoint, events);
        // 0 means no limit. With a limit, a thread of libzmq could block until this thread reads the events.
        socket.Set(ZmqOption.ReceiveHighWaterMark, 0);
        socket.Connect(endpoint);
        return new MonitorPort(socket, report);
    }

    public override bool Drain()
    {
        var hadInput = false;
        while (Socket.TryReceive(Blocks, out var part))
        {
            hadInput = true;
            if (part.HasMore && part.Bytes.Length == EventBytes)
            {
                _report(
                    (ZmqEvents)BinaryPrimitives.ReadUInt16LittleEndian(part.Bytes.Span),
                    BinaryPrimitives.ReadInt32LittleEndian(part.Bytes.Span[2..]));
            }
        }
        return hadInput;
    }
}
