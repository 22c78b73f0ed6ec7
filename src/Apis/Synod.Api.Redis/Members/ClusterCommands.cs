using System.Net;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Api.Redis.Members;

/// <summary>
/// CLUSTER. A client sees one master with all slots, and the other members as its replicas. With several masters, it
/// would add up their answers to DBSIZE or SCAN, although each has all keys.
/// </summary>
internal sealed class ClusterCommands(NodeAddresses addresses)
{
    private const int Slots = 16_384;

    public static CommandSpec[] All =>
    [
        new CommandSpec("cluster", -2, static (s, command, reply) => s.Handlers.Cluster.Execute(s, command, reply))
            .WithoutData(),
        new CommandSpec("readonly", 1, static (_, _, reply) => reply.Ok()).WithoutData(),
        new CommandSpec("readwrite", 1, static (_, _, reply) => reply.Ok()).WithoutData(),
        new CommandSpec("asking", 1, static (_, _, reply) => reply.Ok()).WithoutData(),
    ];

    /// <summary>The CRC-16/XMODEM of the key, or of its first part between braces.</summary>
    private static int SlotOf(ReadOnlySpan<byte> key)
    {
        if (key.IndexOf((byte)'{') is >= 0 and var open && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length)
        {
            key = key.Slice(open + 1, length);
        }
        var sum = 0;
        foreach (var next in key)
        {
            sum ^= next << 8;
            for (var bit = 0; bit < 8; bit++)
            {
                sum = (sum & 0x8000) == 0 ? sum << 1 : ((sum << 1) ^ 0x1021) & 0xFFFF;
            }
        }
        return sum % Slots;
    }

    private static void WriteSlots(List<NodeAddress> nodes, ReplyWriter reply)
    {
        reply.Array(1);
        reply.Array(2 + nodes.Count);
        reply.Integer(0);
        reply.Integer(Slots - 1);
        foreach (var node in nodes)
        {
            reply.Array(4);
            reply.Bulk(node.Host);
            reply.Integer(node.Port);
            reply.Bulk(node.Id);
            reply.Map(0);
        }
    }

    private static void WriteShards(List<NodeAddress> nodes, bool hasTls, ReplyWriter reply)
    {
        reply.Array(1);
        reply.Map(2);
        reply.Bulk("slots");
        reply.Array(2);
        reply.Integer(0);
        reply.Integer(Slots - 1);
        reply.Bulk("nodes");
        reply.Array(nodes.Count);
        foreach (var node in nodes)
        {
            reply.Map(7);
            reply.Bulk(hasTls ? "tls-port" : "port");
            reply.Integer(node.Port);
            reply.Bulk("replication-offset");
            reply.Integer(0);
            var role = node == nodes[0] ? "master" : "replica";
            Array.ForEach(
                ["id", node.Id, "ip", node.Host, "endpoint", node.Host, "role", role, "health", "online"], reply.Bulk);
        }
    }

    private static string LineOf(NodeAddress node, NodeAddress master) => FormattableString.Invariant(
        $"{node.Id} {node.Host}:{node.Port}@{node.Port} {(node.IsSelf ? "myself," : "")}")
        + (node == master ? $"master - 0 0 1 connected 0-{Slots - 1}\n" : $"slave {master.Id} 0 0 1 connected\n");

    private static string Describe(int nodes)
    {
        var (state, slots) = nodes == 0 ? ("fail", 0) : ("ok", Slots);
        string[] lines =
        [
            $"state:{state}", $"slots_assigned:{slots}", $"slots_ok:{slots}", "slots_pfail:0", "slots_fail:0",
            $"known_nodes:{nodes}", $"size:{Math.Sign(nodes)}", "current_epoch:1", "my_epoch:1",
        ];
        return string.Concat(lines.Select(static line => $"cluster_{line}\r\n"));
    }

    /// <summary>
    /// The master comes first. It follows from the client's address by rendezvous hashing, so all nodes name the same
    /// one, and clients on different machines use different nodes.
    /// </summary>
    private List<NodeAddress> ServingNodes(ClientSession session)
    {
        var client = Crc32C.Of((session.Remote as IPEndPoint)?.Address.MapToIPv6().GetAddressBytes());
        return [.. addresses.For(session).Where(static node => node.IsServing)
            .OrderBy(node => SplitMix64.Mix(((ulong)client << 32) | node.Number))];
    }

    private void Execute(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var nodes = ServingNodes(session);
        switch (arguments.TextOf(1).ToUpperInvariant(), arguments.Count)
        {
            case var _ when session.IsProbing:
                reply.Error("ERR This instance has cluster support disabled: " + ClientSession.ProbingHint);
                break;
            case ("KEYSLOT", 3):
                reply.Integer(SlotOf(arguments[2]));
                break;
            case ("INFO", 2):
                reply.Text(Describe(nodes.Count));
                break;
            case ("MYID", 2) when addresses.For(session).FindAll(static node => node.IsSelf) is [var self]:
                reply.Bulk(self.Id);
                break;
            case ("SLOTS" or "SHARDS" or "NODES" or "MYID", 2) when nodes.Count == 0:
                reply.Error(KnownErrors.NoServingMember);
                break;
            case ("SLOTS", 2):
                WriteSlots(nodes, reply);
                break;
            case ("SHARDS", 2):
                WriteShards(nodes, session.HasTls, reply);
                break;
            case ("NODES", 2):
                reply.Text(string.Concat(nodes.Select(node => LineOf(node, nodes[0]))));
                break;
            case ("KEYSLOT" or "INFO" or "MYID" or "SLOTS" or "SHARDS" or "NODES", _):
                reply.Error(Errors.Arity("cluster|" + arguments.TextOf(1).ToLowerInvariant()));
                break;
            default:
                reply.Error($"ERR unknown subcommand '{arguments.TextOf(1)}'. Members change with synod member.");
                break;
        }
    }
}
