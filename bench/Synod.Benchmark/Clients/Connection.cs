using System.Net;
using System.Net.Sockets;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.LoadGenerator;

namespace Synod.Benchmark.Clients;

/// <summary>A socket of an <see cref="EventLoop"/>, with its buffers.</summary>
internal abstract class Connection : IDisposable
{
    private byte[] _input = new byte[256 << 10];
    private int _received;

    protected Connection(Target target, Port port)
    {
        Target = target;
        Socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        Socket.Connect(IPAddress.Loopback, target.Cluster.PortOf(port, target.Node));
        Socket.Blocking = false;
        target.Loop.Add(this);
    }

    public Socket Socket { get; }

    public Target Target { get; }

    protected SendBuffer Output { get; } = new();

    /// <summary>Returns false if bytes still wait.</summary>
    public bool TryFlush()
    {
        Output.Flush(Socket);
        return Output.IsEmpty;
    }

    public void Receive()
    {
        if (_received == _input.Length)
        {
            Array.Resize(ref _input, 2 * _received);
        }
        var count = Socket.Receive(_input.AsSpan(_received));
        if (count == 0)
        {
            throw new BenchmarkException("the server has closed a connection");
        }
        _received += count;
        var start = 0;
        while (start < _received && Take(_input.AsMemory(start.._received)) is > 0 and var taken)
        {
            start += taken;
        }
        if (start > 0)
        {
            _input.AsSpan(start.._received).CopyTo(_input);
            _received -= start;
        }
    }

    public virtual void Dispose() => Socket.Dispose();

    /// <summary>Handles the first message. Returns its length, or 0 if it is not complete.</summary>
    protected abstract int Take(ReadOnlyMemory<byte> input);

    protected void Write(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Output.Append(bytes.Length));
}
