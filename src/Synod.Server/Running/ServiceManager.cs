using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Synod.Server.Running;

/// <summary>
/// Reports the state of the node to a service manager, as systemd expects from services with <c>Type=notify</c>: one
/// datagram for each change, to the socket in an environment variable (see sd_notify(3)).
/// </summary>
internal sealed class ServiceManager : IDisposable
{
    /// <summary>The variable with the socket: a path, or "@" and an abstract name.</summary>
    public const string SocketVariable = "NOTIFY_SOCKET";

    private const string WatchdogVariable = "WATCHDOG_USEC";
    private const string WatchdogProcessVariable = "WATCHDOG_PID";

    private readonly Socket? _socket;

    /// <summary>Connects to the socket, if there is one.</summary>
    /// <param name="variable">Reads an environment variable.</param>
    public ServiceManager(Func<string, string?> variable)
    {
        if (variable(SocketVariable) is not { Length: > 1 } address || address[0] is not ('/' or '@'))
        {
            return;
        }
        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            _socket.Connect(new UnixDomainSocketEndPoint(address[0] == '@' ? "\0" + address[1..] : address));
        }
        catch (SocketException e)
        {
            Trouble = $"{address}: {e.Message}";
            _socket.Dispose();
            _socket = null;
            return;
        }
        WatchdogInterval = IntervalOf(variable);
    }

    /// <summary>Whether there is a service manager.</summary>
    public bool IsListening => _socket is not null;

    /// <summary>Why the service manager cannot be notified, or null.</summary>
    public string? Trouble { get; private set; }

    /// <summary>How often to call <see cref="ReportAlive"/>; null if the service manager has no watchdog.</summary>
    public TimeSpan? WatchdogInterval { get; }

    /// <summary>Reports that the node serves, or will serve when the other members have started.</summary>
    /// <param name="status">A text that the service manager shows to an operator.</param>
    public void ReportReady(string status) => Send($"READY=1\nSTATUS={status}\n");

    /// <summary>Replaces the text that the service manager shows to an operator.</summary>
    public void ReportStatus(string status) => Send($"STATUS={status}\n");

    /// <summary>Reports that the node stops.</summary>
    public void ReportStopping() => Send("STOPPING=1\n");

    /// <summary>Reports that the node works.</summary>
    public void ReportAlive() => Send("WATCHDOG=1\n");

    /// <inheritdoc/>
    public void Dispose() => _socket?.Dispose();

    private void Send(string state)
    {
        try
        {
            _socket?.Send(Encoding.UTF8.GetBytes(state));
        }
        catch (SocketException e)
        {
            Trouble = e.Message;
        }
    }

    /// <summary>Half of the time after which the service manager kills the process.</summary>
    private static TimeSpan? IntervalOf(Func<string, string?> variable)
    {
        var process = variable(WatchdogProcessVariable);
        var isThisProcess = process is null || process == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return isThisProcess
            && long.TryParse(variable(WatchdogVariable), CultureInfo.InvariantCulture, out var microseconds)
            && microseconds > 0
            ? TimeSpan.FromMicroseconds(microseconds) / 2
            : null;
    }
}
