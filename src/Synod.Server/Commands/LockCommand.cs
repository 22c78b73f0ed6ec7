using System.CommandLine;
using System.CommandLine.Parsing;
using Synod.Client;
using Synod.Server.CommandLine;
using Synod.Server.Locking;
using Synod.Server.Serving;

namespace Synod.Server.Commands;

/// <summary><c>synod lock</c>. <see cref="LockedJob"/> implements it.</summary>
internal static class LockCommand
{
    public const string Name = "lock";

    /// <summary>It outlasts an election or a restart of the cluster.</summary>
    private const double TimeoutSecondsDefault = 30;
    private const int TimeToLiveHoursMax = 24;
    private const int PeriodHoursMax = 366 * 24;

    private const string Examples = """
        Examples:
          synod lock locks/report -- ./report.sh --all
          synod lock --no-wait locks/report -- sh -c 'echo "token $SYNOD_TOKEN"'

        In the crontabs of several machines, this line runs once a night:
          0 3 * * * /usr/local/bin/synod lock --once-per 24h locks/backup -- /opt/backup.sh

        The exit code is that of the command, or 128 plus the signal that has ended it. Otherwise:
          0    --once-per: this period has had its run
          75   --no-wait: another client holds the lock
          124  the lock was lost, and the command was ended
          125  synod has failed, and has not started the command
          126  the command cannot be run
          127  the command was not found
        """;

    private static readonly TimeSpan TimeMin = TimeSpan.FromSeconds(2);

    public static Command Build()
    {
        var name = new Argument<string>("name") { Description = "The lock, as ILocks and etcdctl lock name it." };
        var program = new Argument<string[]>("command")
        {
            Description = "After --, the program and its arguments. It gets the fencing token in $SYNOD_TOKEN.",
            Arity = ArgumentArity.OneOrMore,
        };
        var noWait = new Option<bool>("--no-wait") { Description = "Exit with 75 if another client holds the lock." };
        var oncePer = new Option<string>("--once-per")
        {
            Description = "Run once in this period, such as 24h. The call that is nearest to its end runs, and the "
                + "others do nothing, even if the last run has failed.",
            HelpName = "time",
        };
        var timeToLive = new Option<string>("--ttl")
        {
            Description = "How long the lock outlasts a dead holder. A tenth of it lies between SIGTERM and SIGKILL.",
            HelpName = "time",
            DefaultValueFactory = static _ => "20s",
        };
        var keepUser = new Option<bool>("--keep-user") { Description = "Pass $SYNOD_USER on to the command." };
        var endpoints = ClientCommands.EndpointsOption();
        var timeout = ClientCommands.TimeoutOption(TimeoutSecondsDefault);
        timeout.Description = "Seconds to wait for an answer of the cluster. It does not limit the wait for the lock.";
        var command = new Command(
            Name, "Run a command under a lock, and end its processes before the lock can pass on. It needs Linux.")
        {
            name, program.MayBeEmpty(), noWait, oncePer, timeToLive, keepUser, endpoints, timeout,
        };
        var credentials = new CredentialOptions(command);
        HelpWithExamples.AddTo(command, Examples);
        command.SetAction((parsed, _) =>
        {
            Validate(parsed, parsed.GetRequiredValue(name), parsed.GetRequiredValue(program));
            var options = new LockOptions(
                parsed.GetRequiredValue(name), OwnArguments.BytesOf(parsed.GetRequiredValue(program)),
                ReadTime(parsed, timeToLive, TimeToLiveHoursMax)!.Value, ReadTime(parsed, oncePer, PeriodHoursMax),
                Waits: !parsed.GetValue(noWait), KeepsUser: parsed.GetValue(keepUser));
            var client = credentials.Use(parsed, settings =>
            {
                settings.Endpoints = string.Join(',', parsed.GetRequiredValue(endpoints));
                settings.RequestTimeout = TimeSpan.FromSeconds(parsed.GetValue(timeout));
                settings.TimeToLive = options.TimeToLive;
                return new SynodClient(settings);
            });
            return new LockedJob(client, options, parsed.InvocationConfiguration.Error).RunAsync();
        });
        return command;
    }

    private static void Validate(ParseResult parsed, string name, string[] program)
    {
        // Without the dashes, an option of the program could be taken for one of synod.
        var afterDashes = parsed.Tokens.SkipWhile(static token => token.Type != TokenType.DoubleDash).Skip(1);
        if (afterDashes.Count() != program.Length)
        {
            throw new UserErrorException(["name one lock, and put -- before the command: synod lock NAME -- COMMAND"]);
        }
        if (!ProcessTree.IsVisible)
        {
            throw new UserErrorException(
                "synod lock needs Linux and its /proc to end all processes of a command", LockExit.Failed);
        }
    }

    private static TimeSpan? ReadTime(ParseResult parsed, Option<string> option, int hoursMax)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }
        if (!DurationSetting.TryReadWithUnits(text, out var time) || time < TimeMin || time.TotalHours > hoursMax)
        {
            throw new UserErrorException(
                [$"{option.Name} must be a time from {TimeMin.Seconds}s to {hoursMax}h, with the unit s, m or h"]);
        }
        return time;
    }
}
