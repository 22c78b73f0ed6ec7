using System.Runtime.InteropServices;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Transport.Tests.World;
using Synod.Transport.ZeroMq;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.Tests;

public sealed class EndpointTests
{
    [Fact]
    public void A_missing_library_is_one_line_that_names_the_package()
    {
        var problem = Assert.Throws<ZeroMqException>(() => LibZmq.Load(["libno-such-file.so.5"]));
        Assert.Contains("install the package libzmq5", problem.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', problem.Message);
    }

    [Fact]
    public void On_macOS_the_library_of_Homebrew_is_tried_and_on_Windows_none()
    {
        Assert.Contains("/opt/homebrew/lib/libzmq.5.dylib", LibZmq.FilesOn(OSPlatform.OSX));
        var problem = Assert.Throws<ZeroMqException>(() => LibZmq.FilesOn(OSPlatform.Windows));
        Assert.Contains("use peer URLs with http:", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_in_use_is_one_line()
    {
        await using var world = new PeerWorld();
        var first = world.Start(1, 1);
        var problem = Assert.Throws<ZeroMqException>(() => world.Start(2, 2, port: first.Port));
        Assert.StartsWith(
            $"cannot listen for peers on {first.Peers.ListensOn[0]}: Address already in use", problem.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Socket_files_connect_nodes_of_one_machine()
    {
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            await using var world = PeerWorld.Connected(2, options => options with
            {
                Listen = [$"ipc://{directory}/{options.Self}", .. options.Listen],
                Members = new SortedDictionary<NodeId, string>
                {
                    [new NodeId(1)] = $"ipc://{directory}/n1",
                    [new NodeId(2)] = $"ipc://{directory}/n2",
                },
            });
            Assert.True(world[1].Send(2, PeerLane.Data, "by file"));
            world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    [Fact]
    public async Task Host_names_are_resolved()
    {
        await using var world = new PeerWorld();
        var second = world.Start(2, 2);
        var first = world.Start(1, 2, options => options with
        {
            Members = new SortedDictionary<NodeId, string>
            {
                [new NodeId(1)] = "tcp://127.0.0.1:1",
                [new NodeId(2)] = $"tcp://localhost:{second.Port}",
            },
        });
        world.Until("it is up", () => first.IsUpToAll());
    }

    [Fact]
    public async Task A_node_stops_although_a_peer_reads_nothing()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { LingerTimeout = TimeSpan.FromMilliseconds(50) });
        using var silent = RawDealer.Connected(node.Port, 1, 2);
        world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 1);
        while (node.Send(1, PeerLane.Data, new byte[1_000_000]))
        {
        }
        await node.StopAsync();
    }
}
