using System.Net;
using System.Net.Sockets;
using Synod.Protocol.Etcd.Http2;

namespace Synod.LoadGenerator;

/// <summary>
/// Runs a closed loop of requests against etcd v3 endpoints: every client sends its next request when its last one is
/// answered. It uses one thread and its own HTTP/2 implementation, so that it takes little processor time from servers
/// on the same machine.
/// </summary>
public static class EtcdLoad
{
    private const int PollMicroseconds = 50_000;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Runs the plan and blocks until its end. A broken connection or an unanswered request ends the run early. <see
    /// cref="LoadReport.Failure"/> then has the reason, and the report covers the time until then.
    /// </summary>
    /// <exception cref="ArgumentException">The plan has a <see cref="LoadPlan.Problem"/>.</exception>
    public static LoadReport Run(LoadPlan plan, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        if (plan.Problem() is { } problem)
        {
            throw new ArgumentException(problem, nameof(plan));
        }
        var run = new LoadRun(plan);
        var connections = new List<LoadConnection>();
        string? failure = null;
        try
        {
            Open(plan, run, connections);
            Drive(plan, run, connections, cancellation);
        }
        catch (LoadFailure exception)
        {
            failure = exception.Message;
        }
        finally
        {
            run.End(run.Now());
            foreach (var connection in connections)
            {
                connection.Dispose();
            }
        }
        if (failure is null && cancellation.IsCancellationRequested)
        {
            failure = "interrupted";
        }
        return LoadReport.From(plan, run, failure);
    }

    private static void Open(LoadPlan plan, LoadRun run, List<LoadConnection> connections)
    {
        var count = plan.ConnectionCount;
        for (var number = 0; number < count; number++)
        {
            var endpoint = plan.Endpoints[number % plan.Endpoints.Count];
            var clients = (plan.Clients / count) + (number < plan.Clients % count ? 1 : 0);
            connections.Add(new LoadConnection(Connect(endpoint), endpoint, clients, run));
        }
    }

    // After any asynchronous call on a socket, the event loop of the runtime would wake for each of its packets. That
    // costs three times as much as the generator itself.
    private static Socket Connect(Uri endpoint)
    {
        var reason = "no address";
        foreach (var address in Addresses(endpoint))
        {
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            {
                NoDelay = true,
                Blocking = false,
            };
            try
            {
                socket.Connect(address, endpoint.Port);
                return socket;
            }
            catch (SocketException exception) when (IsPending(exception.SocketErrorCode))
            {
                if (!socket.Poll(ConnectTimeout, SelectMode.SelectWrite)
                    && !socket.Poll(TimeSpan.Zero, SelectMode.SelectError))
                {
                    reason = "no answer";
                }
                else if ((int)socket.GetSocketOption(SocketOptionLevel.Socket,
                    SocketOptionName.Error)! is int code and not 0)
                {
                    reason = new SocketException(code).Message;
                }
                else
                {
                    return socket;
                }
            }
            catch (SocketException exception)
            {
                reason = exception.Message;
            }
            socket.Dispose();
        }
        throw new LoadFailure($"cannot connect to {endpoint.Authority}: {reason}");
    }

    private static bool IsPending(SocketError error) => error is SocketError.WouldBlock or SocketError.InProgress;

    private static IPAddress[] Addresses(Uri endpoint)
    {
        try
        {
            return Dns.GetHostAddresses(endpoint.IdnHost);
        }
        catch (SocketException exception)
        {
            throw new LoadFailure($"cannot find {endpoint.Authority}: {exception.Message}");
        }
    }

    private static void Drive(
        LoadPlan plan, LoadRun run, List<LoadConnection> connections, CancellationToken cancellation)
    {
        var readable = new List<Socket>(connections.Count);
        var writable = new List<Socket>(connections.Count);
        var bySocket = connections.ToDictionary(connection => connection.Socket);
        var hasStarted = false;
        var start = run.Now();
        var checkedAt = start;
        while (!cancellation.IsCancellationRequested)
        {
            readable.Clear();
            writable.Clear();
            foreach (var connection in connections)
            {
                Translate(connection, static connection => connection.Flush());
                readable.Add(connection.Socket);
                if (connection.WantsToWrite)
                {
                    writable.Add(connection.Socket);
                }
            }
            Socket.Select(readable, writable, null, PollMicroseconds);
            foreach (var socket in readable)
            {
                Translate(bySocket[socket], static connection => connection.Receive());
            }
            var now = run.Now();
            if (!hasStarted && connections.TrueForAll(connection => connection.IsReady))
            {
                hasStarted = true;
                run.Begin(now);
                connections.ForEach(connection => connection.Fill(now));
            }
            run.CheckTime(now);
            if (run.IsOver && connections.TrueForAll(connection => connection.InFlight == 0))
            {
                return;
            }
            if (LoadRun.Elapsed(checkedAt, now).TotalMicroseconds >= PollMicroseconds)
            {
                checkedAt = now;
                CheckProgress(plan, run, connections, start, now);
            }
        }
    }

    private static void CheckProgress(
        LoadPlan plan, LoadRun run, List<LoadConnection> connections, long start, long now)
    {
        foreach (var connection in connections)
        {
            if (!connection.IsReady && LoadRun.Elapsed(start, now) > ConnectTimeout)
            {
                throw new LoadFailure(
                    $"{connection.Endpoint.Authority} does not support HTTP/2: it sent no SETTINGS frame");
            }
            var oldest = connection.OldestStart();
            if (oldest == long.MaxValue)
            {
                continue;
            }
            var limit = run.IsOver && plan.RequestTimeout > DrainTimeout ? DrainTimeout : plan.RequestTimeout;
            if (LoadRun.Elapsed(oldest, now) > limit)
            {
                throw new LoadFailure(
                    $"{connection.Endpoint.Authority} did not answer a request for {limit.TotalSeconds:0.#} s");
            }
        }
    }

    private static void Translate(LoadConnection connection, Action<LoadConnection> action)
    {
        try
        {
            action(connection);
        }
        catch (SocketException exception)
        {
            throw new LoadFailure($"the connection to {connection.Endpoint.Authority} broke: {exception.Message}");
        }
        catch (Http2ProtocolException exception)
        {
            throw new LoadFailure($"{connection.Endpoint.Authority} broke HTTP/2: {exception.Message}");
        }
    }
}
