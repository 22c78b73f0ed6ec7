using System.Diagnostics;
using System.Net.Sockets;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Clients;

/// <summary>
/// Serves the connections of a row on one thread. A caller continues on that thread when its answer has been parsed,
/// and all requests of one turn share a packet. So the client leaves the processors to the servers.
/// </summary>
internal sealed class EventLoop : IDisposable
{
    private const int PollMicroseconds = 50_000;

    private readonly Dictionary<Socket, Connection> _connections = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];

    public void Add(Connection connection) => _connections.Add(connection.Socket, connection);

    /// <summary>Runs until the task has ended.</summary>
    public void Run(Task task, double secondsMax)
    {
        var time = Stopwatch.StartNew();
        while (!task.IsCompleted)
        {
            if (time.Elapsed.TotalSeconds > secondsMax)
            {
                throw new BenchmarkException($"no answer within {secondsMax:0} s");
            }
            if (_connections.Count > 0)
            {
                Turn();
            }
            else
            {
                // A library or a command has its own threads.
                Task.WaitAny([task], TimeSpan.FromMicroseconds(PollMicroseconds));
            }
        }
        task.GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
        {
            connection.Dispose();
        }
    }

    private void Turn()
    {
        _readable.Clear();
        _writable.Clear();
        foreach (var (socket, connection) in _connections)
        {
            _readable.Add(socket);
            if (!connection.TryFlush())
            {
                _writable.Add(socket);
            }
        }
        Socket.Select(_readable, _writable, null, PollMicroseconds);
        foreach (var socket in _readable)
        {
            _connections[socket].Receive();
        }
    }
}
