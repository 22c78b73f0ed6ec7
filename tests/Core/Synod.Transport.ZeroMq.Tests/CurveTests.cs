using Synod.Contracts;
using Synod.Paxos;
using Synod.Transport.Tests.World;
using Synod.Transport.ZeroMq;

namespace Synod.Transport.Tests;

/// <summary>Members prove who they are with CURVE keys.</summary>
public sealed class CurveTests
{
    private readonly (string Public, string Secret)[] _pairs =
        [.. Enumerable.Range(0, 4).Select(_ => CurveKeys.Create())];

    [Fact]
    public async Task Members_with_their_keys_exchange_frames()
    {
        await using var world = PeerWorld.Connected(2, options => options with { Keys = KeysOf(options.Self.Number) });
        Assert.True(world[1].Send(2, PeerLane.Data, "secret"));
        Assert.True(world[2].Send(1, PeerLane.Bulk, "answer"));
        world.Until("both are there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1
            && world[1].Count(PeerEventKind.Frame, 2, PeerLane.Bulk) == 1);
    }

    [Fact]
    public async Task An_unknown_key_is_refused_and_logged_on_both_nodes()
    {
        await using var world = new PeerWorld();
        var called = world.Start(2, 2, options => options with { Keys = KeysOf(2) });
        var caller = world.Start(1, 2, options => options with { Keys = KeysOf(4, first: 4) });
        world.Until("both know", () => called.Log.CountOf($"its CURVE key {_pairs[3].Public} belongs to no member") == 1
            && caller.Log.CountOf("Cannot reach n2") == 1);
        Assert.Equal(1, caller.Log.CountOf("refuses the CURVE key of this node"));
        Assert.Empty(called.Events.Concat(caller.Events));
    }

    [Fact]
    public async Task A_member_cannot_speak_for_another()
    {
        await using var world = new PeerWorld();
        var called = world.Start(3, 3, options => options with { Keys = KeysOf(3) });
        var caller = world.Start(1, 3, options => options with { Keys = KeysOf(2, first: 2) });
        world.Until("it is refused", () => caller.Of(PeerEventKind.LinkDown, 3).Any());
        Assert.Contains(
            "the CURVE key of this connection belongs to n2, not n1",
            caller.Of(PeerEventKind.LinkDown, 3).First().Reason, StringComparison.Ordinal);
        Assert.Empty(called.Events);
    }

    [Fact]
    public async Task A_node_without_keys_is_not_admitted()
    {
        await using var world = new PeerWorld();
        var called = world.Start(2, 2, options => options with { Keys = KeysOf(2) });
        var caller = world.Start(1, 2);
        world.Until("it has failed", () => caller.Log.CountOf("Cannot reach n2") == 1);
        Assert.Empty(called.Events.Concat(caller.Events));
    }

    [Fact]
    public void Keys_are_texts_of_40_characters()
    {
        Assert.All(_pairs, pair => Assert.True(CurveKeys.IsKey(pair.Public) && CurveKeys.IsKey(pair.Secret)));
        Assert.False(CurveKeys.IsKey("short"));
        Assert.False(CurveKeys.IsKey(new string(' ', CurveKeys.KeyCharacters)));
        // The example of RFC 32 (Z85).
        Assert.Equal("HelloWorld", CurveKeys.TextOf([0x86, 0x4F, 0xD2, 0x6F, 0xB5, 0x59, 0xF7, 0x5B]));
    }

    /// <summary>The keys of a node with the secret of pair <paramref name="secret"/>.</summary>
    /// <param name="secret">The number of the pair.</param>
    /// <param name="first">The pair whose public key the node believes to be its own.</param>
    private CurveKeys KeysOf(uint secret, int first = 1) => new(
        _pairs[secret - 1].Secret,
        new SortedDictionary<NodeId, string>
        {
            [new NodeId(1)] = _pairs[first - 1].Public,
            [new NodeId(2)] = _pairs[first == 2 ? 0 : 1].Public,
            [new NodeId(3)] = _pairs[2].Public,
        });
}
