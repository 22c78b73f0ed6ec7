using Synod.Contracts;
using Synod.Simulation.Clients;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>
/// The ways in which sockets of ZeroMQ lose messages (docs/protocols/zeromq-clients.md), many times in a row under
/// load. The transport reports such a loss as a broken connection; here also the case in which it goes unnoticed.
/// </summary>
public sealed class SocketLossTests
{
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(15);

    /// <summary>A DEALER socket that connects again continues with the next message; those on their way are lost.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Messages_on_their_way_are_lost_at_each_new_connection(ulong seed) => Run(seed, (world, one, other) =>
        world.Network.Reset(one, other));

    /// <summary>A ROUTER socket with a full queue drops the next messages, and the connection stays.</summary>
    [Theory]
    [InlineData(PeerLane.Control)]
    [InlineData(PeerLane.Data)]
    [InlineData(PeerLane.Bulk)]
    internal void A_full_queue_drops_messages_in_a_row_unnoticed(PeerLane lane) => Run(4, (world, one, other) =>
        world.Network[one, other].LostLane = lane);

    /// <summary>A ROUTER socket drops everything for a receiver that it no longer knows, in one direction.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void One_side_sends_into_the_void(ulong seed) => Run(seed, (world, one, other) =>
        world.Network[one, other].IsCut = true);

    private static void Run(ulong seed, Action<World, int, int> lose)
    {
        var world = Scenario.Formed(3, seed, options => options with { Clients = 8 });
        world.StartClients();
        var before = world.History.Count(Ending.Done);
        for (var round = 0; round < 40; round++)
        {
            lose(world, round % 3, (round + 1 + (round / 3 % 2)) % 3);
            world.Run(Burst);
            world.Network.HealAll();
            world.Run(Every);
        }
        Assert.True(world.History.Count(Ending.Done) > before + 200, world.Describe());
        Scenario.AssertGoodEnd(world);
    }
}
