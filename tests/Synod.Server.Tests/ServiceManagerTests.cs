using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Synod.Server.Running;

namespace Synod.Server.Tests;

/// <summary>Reports to systemd, as a service with <c>Type=notify</c>.</summary>
[Trait("System", "Linux")]
public sealed class ServiceManagerTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public void Dispose()
    {
        _systemd.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_change_is_one_datagram_to_a_path_or_to_an_abstract_name(bool isAbstract)
    {
        isAbstract &= OperatingSystem.IsLinux(); // Only Linux has abstract names.
        using var manager = new ServiceManager(Variables((ServiceManager.SocketVariable, Listen(isAbstract))));
        Assert.True(manager.IsListening);
        Assert.Null(manager.WatchdogInterval);
        manager.ReportReady("serving");
        manager.ReportAlive();
        manager.ReportStopping();
        Assert.Equal("READY=1\nSTATUS=serving\n", Receive());
        Assert.Equal("WATCHDOG=1\n", Receive());
        Assert.Equal("STOPPING=1\n", Receive());
    }

    [Claim("12")]
    [Fact]
    public void The_watchdog_is_fed_twice_as_often_as_it_asks_and_only_by_the_process_that_it_watches()
    {
        var socket = (ServiceManager.SocketVariable, Listen(false));
        var self = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        using var watched = new ServiceManager(Variables(socket, ("WATCHDOG_USEC", "3000000"), ("WATCHDOG_PID", self)));
        Assert.Equal(TimeSpan.FromSeconds(1.5), watched.WatchdogInterval);
        using var other = new ServiceManager(Variables(socket, ("WATCHDOG_USEC", "3000000"), ("WATCHDOG_PID", "1")));
        Assert.Null(other.WatchdogInterval);
    }

    [Fact]
    public void Without_a_service_manager_nothing_is_told_and_one_that_is_gone_is_named()
    {
        using var none = new ServiceManager(Variables());
        Assert.False(none.IsListening);
        Assert.Null(none.Trouble);
        none.ReportReady("serving");
        var path = Path.Combine(_directory, "gone");
        using var gone = new ServiceManager(Variables((ServiceManager.SocketVariable, path)));
        Assert.False(gone.IsListening);
        Assert.Contains(path, gone.Trouble, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_status_follows_the_node_after_it_was_reported_ready()
    {
        using var manager = new ServiceManager(Variables((ServiceManager.SocketVariable, Listen(false))));
        using var ends = new CancellationTokenSource();
        _systemd.ReceiveTimeout = 60_000;
        var hasLeader = false;
        var reports = new ServiceReports(manager,
            () => Volatile.Read(ref hasLeader), () => TimeSpan.Zero, new FastTime())
            .RunAsync(ends.Token);
        Assert.Equal("READY=1\nSTATUS=waiting for other members\n", Receive());
        Volatile.Write(ref hasLeader, true);
        Assert.Equal("STATUS=serving\n", Receive());
        Volatile.Write(ref hasLeader, false);
        Assert.Equal("STATUS=waiting for other members\n", Receive());
        await ends.CancelAsync();
        await reports;
    }

    private string Listen(bool isAbstract)
    {
        var name = isAbstract ? "synod-test-" + Guid.NewGuid() : Path.Combine(_directory, "notify");
        _systemd.Bind(new UnixDomainSocketEndPoint(isAbstract ? "\0" + name : name));
        return isAbstract ? "@" + name : name;
    }

    private string Receive()
    {
        var buffer = new byte[256];
        return Encoding.UTF8.GetString(buffer, 0, _systemd.Receive(buffer));
    }

    private static Func<string, string?> Variables(params (string Name, string Value)[] all) =>
        name => all.FirstOrDefault(variable => variable.Name == name).Value;

    /// <summary>Its timestamps advance a thousand times too fast.</summary>
    private sealed class FastTime : TimeProvider
    {
        public override long TimestampFrequency => base.TimestampFrequency / 1000;
    }
}
