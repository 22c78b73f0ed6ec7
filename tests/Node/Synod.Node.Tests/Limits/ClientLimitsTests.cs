using Synod.Node.Limits;

namespace Synod.Node.Tests.Limits;

public sealed class ClientLimitsTests
{
    private const long Gigabyte = 1L << 30;

    [Fact]
    public void Connections_leave_file_descriptors_for_the_node_and_its_peers()
    {
        var limits = ClientLimits.Derive(1024, 64 * Gigabyte, 3, out _);
        Assert.Equal(1024 - ClientLimits.ReservedFiles - (2 * ClientLimits.FilesPerPeer), limits!.Value.ConnectionsMax);
    }

    [Fact]
    public void Little_memory_bounds_connections_calls_and_watchers()
    {
        var small = ClientLimits.Derive(1_000_000, Gigabyte / 2, 3, out _)!.Value;
        var large = ClientLimits.Derive(1_000_000, 8 * Gigabyte, 3, out _)!.Value;
        Assert.True(small.ConnectionsMax < large.ConnectionsMax);
        Assert.True(small.OpenCallsMax < large.OpenCallsMax);
        Assert.True(small.WatchersMax < large.WatchersMax);
    }

    [Theory]
    [InlineData(10_000, 2, 576)]
    [InlineData(1024, 2, 152)]
    [InlineData(416, 1, 0)]
    public void Files_of_groups_are_not_given_to_clients(int openFiles, int groups, int granted)
    {
        var allowances = Enumerable.Range(1, groups).Select(static _ => new FileAllowance(576)).ToList();
        var limits = ClientLimits.Derive(openFiles, 64 * Gigabyte, members: 1, allowances, out _)!.Value;
        Assert.All(allowances, files => Assert.Equal(granted, files.Granted));
        Assert.Equal(openFiles - ClientLimits.ReservedFiles - (groups * granted), limits.ConnectionsMax);
    }

    [Theory]
    [InlineData(65_536, true)]
    [InlineData(1024, false)]
    public void The_lower_limit_of_connections_is_named(int openFiles, bool isMemory) => Assert.Equal(
        isMemory, ClientLimits.Derive(openFiles, Gigabyte / 2, members: 3, out _)!.Value.MemoryLimitsConnections);

    [Fact]
    public void Too_few_file_descriptors_are_refused_with_the_number_that_is_needed()
    {
        Assert.NotNull(ClientLimits.Derive(416, Gigabyte, 1, out _));
        Assert.Null(ClientLimits.Derive(415, Gigabyte, 1, out var problem));
        Assert.Contains("at least 416", problem, StringComparison.Ordinal);
    }
}
