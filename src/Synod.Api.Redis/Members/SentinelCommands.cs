using System.Globalization;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Members;

/// <summary>SENTINEL. All nodes name the same master, under any name. See docs/decisions/0051.</summary>
internal sealed class SentinelCommands(NodeAddresses addresses, MasterNames names)
{
    public SessionCommand[] All => [new("sentinel", -2, Execute)];

    private static void WriteNode(ReplyWriter reply, string name, NodeAddress node, string flags, int others)
    {
        (string Name, object Value)[] fields =
        [
            ("name", name), ("ip", node.Host), ("port", node.Port), ("runid", node.Id), ("flags", flags),
            ("num-slaves", 0), ("num-other-sentinels", others), ("quorum", 1),
        ];
        reply.Map(fields.Length);
        foreach (var field in fields)
        {
            reply.Bulk(field.Name);
            reply.Bulk(Convert.ToString(field.Value, CultureInfo.InvariantCulture)!);
        }
    }

    private void Execute(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var nodes = addresses.For(session);
        if (nodes.Count == 0)
        {
            reply.Error("ERR no node has a TCP address for this client; see --advertise-redis-urls");
            return;
        }
        var master = addresses.MasterOf(nodes, session);
        var (flags, others) =
            (master.IsServing ? "master" : "master,s_down,o_down", nodes.FindAll(static n => !n.IsSelf));
        var question = (arguments.TextOf(1).ToUpperInvariant(), arguments.Count);
        if (question is ("GET-MASTER-ADDR-BY-NAME" or "MASTER", 3))
        {
            names.Add(arguments[2]);
        }
        switch (question)
        {
            case ("GET-MASTER-ADDR-BY-NAME", 3) when master.IsServing:
                reply.Array(2);
                reply.Bulk(master.Host);
                reply.Bulk(master.Port.ToString(CultureInfo.InvariantCulture));
                break;
            case ("GET-MASTER-ADDR-BY-NAME", 3):
                reply.NullArray();
                break;
            case ("MASTER", 3):
                WriteNode(reply, arguments.TextOf(2), master, flags, others.Count);
                break;
            case ("MASTERS", 2) when session.IsProbing |= session.HasMoreInput:
                reply.Error("ERR unknown command 'sentinel': " + ClientSession.ProbingHint);
                break;
            case ("MASTERS", 2):
                reply.Array(1);
                WriteNode(reply, MasterNames.Listed, master, flags, others.Count);
                break;
            case ("SENTINELS", 3):
                reply.Array(others.Count);
                others.ForEach(other => WriteNode(reply, other.Id, other, "sentinel", others.Count));
                break;
            case ("REPLICAS" or "SLAVES", 3):
                reply.Array(0); // Clients would check that a replica has this role, but every node is a master.
                break;
            case ("GET-MASTER-ADDR-BY-NAME" or "MASTER" or "MASTERS" or "SENTINELS" or "REPLICAS" or "SLAVES", _):
                reply.Error(Errors.Arity("sentinel|" + arguments.TextOf(1).ToLowerInvariant()));
                break;
            default:
                reply.Error($"ERR unknown subcommand '{arguments.TextOf(1)}'. Synod needs no management of failovers.");
                break;
        }
    }
}
