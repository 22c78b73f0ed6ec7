using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Members;

/// <summary>SENTINEL. All nodes name the same master, under any name. See docs/decisions/0051.</summary>
internal sealed class SentinelCommands(MemberMessages members, NodeAddresses addresses, MasterNames names)
{
    public static CommandSpec[] All =>
    [
        new CommandSpec("sentinel", -2, static (s, command, reply) => s.Handlers.Sentinel.Execute(s, command, reply))
            .WithoutData(),
    ];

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

    private static void WriteQuorum(ReplyWriter reply, RelayView view, NodeAddress master)
    {
        var usable = string.Create(CultureInfo.InvariantCulture, $"{view.Members.Count} usable Sentinels.");
        if (view.HasMajority && master.IsServing)
        {
            reply.Simple(Encoding.ASCII.GetBytes($"OK {usable} A majority of the voters answers"));
        }
        else
        {
            reply.Error($"NOQUORUM {usable} This node reaches no majority that serves; see synod status");
        }
    }

    private void Execute(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var view = members.View;
        var nodes = addresses.For(session, view);
        if (nodes.Count == 0)
        {
            reply.Error("ERR no node has a TCP address for this client; see --advertise-redis-urls");
            return;
        }
        var master = addresses.MasterOf(nodes, session);
        var (flags, others) =
            (master.IsServing ? "master" : "master,s_down,o_down", nodes.FindAll(static n => !n.IsSelf));
        // Members that are down count too. redis-py ignores a sentinel that knows fewer than min_other_sentinels.
        var known = Math.Max(view.Voters, view.Members.Count) - 1;
        var question = (arguments.TextOf(1).ToUpperInvariant(), arguments.Count);
        if (question is ("GET-MASTER-ADDR-BY-NAME" or "MASTER", 3))
        {
            names.Add(session.Login.Name, arguments[2]);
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
                WriteNode(reply, arguments.TextOf(2), master, flags, known);
                break;
            case ("MASTERS", 2) when session.IsProbing |= session.HasMoreInput:
                reply.Error("ERR unknown command 'sentinel': " + ClientSession.ProbingHint);
                break;
            case ("MASTERS", 2):
                reply.Array(1);
                WriteNode(reply, MasterNames.Listed, master, flags, known);
                break;
            case ("SENTINELS", 3):
                reply.Array(others.Count);
                others.ForEach(other => WriteNode(reply, other.Id, other, "sentinel", known));
                break;
            case ("REPLICAS" or "SLAVES", 3):
                reply.Array(0); // Clients would check that a replica has this role, but every node is a master.
                break;
            case ("CKQUORUM", 3):
                WriteQuorum(reply, view, master);
                break;
            case ("MYID", 2):
                reply.Bulk(NodeAddress.IdOf(view.Self.Number));
                break;
            case ("GET-MASTER-ADDR-BY-NAME" or "MASTER" or "MASTERS" or "SENTINELS" or "REPLICAS" or "SLAVES"
                or "CKQUORUM" or "MYID", _):
                reply.Error(Errors.Arity("sentinel|" + arguments.TextOf(1).ToLowerInvariant()));
                break;
            default:
                reply.Error($"ERR unknown subcommand '{arguments.TextOf(1)}'. Synod needs no management of failovers.");
                break;
        }
    }
}
