using Synod.Engine;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// Lists the alarms: those raised by a command, and NOSPACE for each member that currently reports a full disk.
/// </summary>
internal static class AlarmList
{
    /// <summary>Lists all alarms, sorted by kind and then by member.</summary>
    public static IEnumerable<AlarmMember> Of(INode node, ApiIdentity identity, OrderedStore store)
    {
        var status = node.Status;
        var all = new SortedSet<(AlarmType Kind, ulong Member)>(
            store.Alarms.Select(static alarm => ((AlarmType)alarm.Kind, alarm.Member)));
        if (status.NoSpace is not null)
        {
            all.Add((AlarmType.Nospace, identity.PublicIdOf(status.Self)));
        }
        all.UnionWith(status.FullPeers.Select(peer => (AlarmType.Nospace, identity.PublicIdOf(peer))));
        return all.Select(static alarm => new AlarmMember { MemberID = alarm.Member, Alarm = alarm.Kind });
    }

    /// <summary>The name of an alarm in texts.</summary>
    public static string NameOf(AlarmType kind) => kind switch
    {
        AlarmType.Nospace => "NOSPACE",
        AlarmType.Corrupt => "CORRUPT",
        _ => "NONE",
    };

    /// <summary>Creates the command that raises or clears an alarm.</summary>
    public static byte[] Command(AlarmRequest request)
    {
        var alarm = new Alarm(request.MemberID, (AlarmKind)Math.Clamp((int)request.Alarm, 0, byte.MaxValue));
        return CommandWriter.AlarmChange(alarm, raises: request.Action == AlarmRequest.Types.AlarmAction.Activate);
    }
}
