using System.CommandLine;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;

namespace Synod.Server.Commands;

/// <summary><c>synod alarm</c>, <c>synod compact</c> and <c>synod hash</c>: the upkeep of etcd's keys.</summary>
internal static class UpkeepCommands
{
    public static Command Alarm() => new("alarm", "List or clear the alarms that stop writes of etcd keys.")
    {
        Bind(new("list", "Print the alarms."), isChange: false, PrintAlarmsAsync),
        Bind(new("clear", "Clear all alarms, and print those whose cause remains."), isChange: true, ClearAsync),
    };

    public static Command Compact()
    {
        var revision = new Argument<long>("revision") { Description = "The oldest revision to keep." };
        var command = new Command("compact", "Discard the history of etcd keys before a revision.") { revision };
        return Bind(command, isChange: true, async (parsed, calls) =>
        {
            var request = new CompactionRequest { Revision = parsed.GetValue(revision) };
            await calls.ChangeAsync((i, o) => new KV.KVClient(i).CompactAsync(request, o)).ConfigureAwait(false);
            Print(parsed, $"The history begins at revision {request.Revision}.");
        });
    }

    public static Command Hash() => Bind(
        new("hash", "Print each endpoint's checksum of the etcd keys, at one revision."), isChange: false, HashAsync);

    private static async Task HashAsync(ParseResult parsed, ClusterCalls calls)
    {
        var request = new HashKVRequest { Revision = long.MaxValue };
        foreach (var endpoint in calls.Endpoints)
        {
            var status = await calls.ReadAtAsync(endpoint, (i, o) => ClientOf(i).StatusAsync(new(), o))
                .ConfigureAwait(false);
            request.Revision = Math.Min(request.Revision, status.Header.Revision);
        }
        foreach (var endpoint in calls.Endpoints)
        {
            var answer = await calls.ReadAtAsync(endpoint, (i, o) => ClientOf(i).HashKVAsync(request, o))
                .ConfigureAwait(false);
            var first = Math.Max(answer.CompactRevision, 1);
            Print(parsed, $"{endpoint.Authority}  {answer.Hash:x8}  revisions {first} to {request.Revision}");
        }
    }

    private static async Task ClearAsync(ParseResult parsed, ClusterCalls calls)
    {
        foreach (var alarm in (await ReadAlarmsAsync(calls).ConfigureAwait(false)).Alarms)
        {
            var request = new AlarmRequest
            {
                Action = AlarmRequest.Types.AlarmAction.Deactivate,
                MemberID = alarm.MemberID,
                Alarm = alarm.Alarm,
            };
            await calls.ChangeAsync((i, o) => ClientOf(i).AlarmAsync(request, o)).ConfigureAwait(false);
        }
        await PrintAlarmsAsync(parsed, calls).ConfigureAwait(false);
    }

    private static async Task PrintAlarmsAsync(ParseResult parsed, ClusterCalls calls)
    {
        var lines = (await ReadAlarmsAsync(calls).ConfigureAwait(false)).Alarms
            .Select(static each => $"{each.Alarm.ToString().ToUpperInvariant()} of the member {each.MemberID:x}");
        Print(parsed, string.Join(Environment.NewLine, lines.DefaultIfEmpty("No alarm is raised.")));
    }

    private static Task<AlarmResponse> ReadAlarmsAsync(ClusterCalls calls) =>
        calls.ReadAsync(static (i, o) => ClientOf(i).AlarmAsync(new(), o));

    private static Maintenance.MaintenanceClient ClientOf(Grpc.Core.CallInvoker invoker) => new(invoker);

    private static void Print(ParseResult parsed, string line) => parsed.InvocationConfiguration.Output.WriteLine(line);

    private static Command Bind(Command command, bool isChange, Func<ParseResult, ClusterCalls, Task> action)
    {
        ClientCommands.Bind(command, (parsed, actions, cancellation) =>
            actions.RunAsync(calls => action(parsed, calls), isChange, cancellation));
        return command;
    }
}
