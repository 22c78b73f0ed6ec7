using System.CommandLine;
using System.Globalization;
using Synod.Client.Etcd;
using Synod.LoadGenerator;
using Synod.Server.Actions;

namespace Synod.Server.Commands;

/// <summary><c>synod bench</c>: measures servers with <see cref="EtcdLoad"/>.</summary>
internal static class BenchCommand
{
    private static readonly Dictionary<string, LoadMode> Modes = new()
    {
        ["put"] = LoadMode.Put,
        ["get"] = LoadMode.Get,
        ["mixed"] = LoadMode.Mixed,
    };

    public static Command Create()
    {
        var options = new Options();
        var command = new Command(
            "bench",
            "Measure any etcd v3 endpoints with a closed loop: every client sends its next request after the answer\n" +
            "to its last one. The load generator uses little processor time, so that it is not the bottleneck.\n\n" +
            "  synod bench put --clients 64 --seconds 10 --endpoints 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379\n" +
            "  synod bench get --fill --clients 256 --warmup 200000\n" +
            "  synod bench put --clients 64 --connections 64 --leader --json\n\n" +
            "Puts replace the keys k000000000000000, k000000000000001 and so on, and leave them in the store.\n" +
            "The exit code is 1 if a request failed. Run it on an idle machine, warm up (--warmup 200000), and compare\n" +
            "only runs with the same numbers of clients and connections, because these change the cost of a request.");
        options.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            Task.Run(() => RunAsync(options, parsed, cancellation), CancellationToken.None));
        return command;
    }

    private static async Task<int> RunAsync(Options options, ParseResult parsed, CancellationToken cancellation)
    {
        var plan = options.ToPlan(parsed);
        if (plan.Problem() is { } problem)
        {
            Console.Error.WriteLine("synod: " + problem);
            return ExitCode.Usage;
        }
        await new EndpointCheck(plan.Endpoints, TimeSpan.FromSeconds(5), ClientCredentials.None)
            .CompareAsync(cancellation).ConfigureAwait(false);
        if (parsed.GetValue(options.Leader))
        {
            var leader = await FindLeaderAsync(plan.Endpoints, cancellation).ConfigureAwait(false);
            if (leader is null)
            {
                return ExitCode.Failed;
            }
            plan = plan with { Endpoints = [leader] };
        }
        if (parsed.GetValue(options.Fill))
        {
            var filling = plan with
            {
                Mode = LoadMode.Put,
                Sequential = true,
                Requests = plan.Keys,
                Warmup = 0,
                ServerProcesses = [],
            };
            var filled = EtcdLoad.Run(filling, cancellation);
            if (filled.Failure is not null || filled.Failures > 0)
            {
                Console.Error.WriteLine("synod: the store could not be filled");
                return await PrintAsync(filled, json: false).ConfigureAwait(false);
            }
        }
        var report = EtcdLoad.Run(plan, cancellation);
        return await PrintAsync(report, parsed.GetValue(options.Json)).ConfigureAwait(false);
    }

    private static async Task<Uri?> FindLeaderAsync(IReadOnlyList<Uri> endpoints, CancellationToken cancellation)
    {
        using var client = new EtcdClient(endpoints, TimeSpan.FromSeconds(5));
        var failure = "none of the endpoints is the leader";
        try
        {
            if (await client.FindLeaderAsync(cancellation).ConfigureAwait(false) is { } leader)
            {
                return leader;
            }
        }
        catch (EtcdException exception)
        {
            failure = exception.Message;
        }
        Console.Error.WriteLine("synod: " + failure);
        return null;
    }

    private static async Task<int> PrintAsync(LoadReport report, bool json)
    {
        var anything = report.Requests > 0 || report.Failures > 0;
        if (json || anything)
        {
            Console.Out.Write(json ? report.ToJson() + Environment.NewLine : report.ToText());
        }
        if (report.Failure is not null)
        {
            Console.Error.WriteLine("synod: " + report.Failure);
        }
        else if (report.Failures > 0)
        {
            Console.Error.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"synod: {report.Failures} requests failed"));
        }
        return report.Failure is null && report.Failures == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private sealed class Options
    {
        private readonly LoadPlan _defaults = new() { Endpoints = [] };
        private readonly Argument<string> _mode = new("mode")
        {
            Description = "put, get (linearizable, or --serializable), or mixed.",
            DefaultValueFactory = _ => "put",
        };

        private readonly Option<IReadOnlyList<Uri>> _endpoints = ClientCommands.EndpointsOption();
        private readonly Option<bool> _serializable =
            new("--serializable") { Description = "Read from one node, without asking the others." };
        private readonly Option<int> _clients;
        private readonly Option<int> _connections;
        private readonly Option<int> _keys;
        private readonly Option<int> _keyBytes;
        private readonly Option<int> _valueBytes;
        private readonly Option<int> _putPercent;
        private readonly Option<long> _requests;
        private readonly Option<long> _warmup;
        private readonly Option<double> _seconds;
        private readonly Option<ulong> _seed;
        private readonly Option<string> _serverProcesses = new("--server-pids")
        {
            Description = "Process ids, comma-separated, whose processor time is reported per request (Linux).",
        };

        public Options()
        {
            _mode.AcceptOnlyFromAmong([.. Modes.Keys]);
            _clients = Defaulted("--clients", "Concurrent clients.", _defaults.Clients);
            _connections = Defaulted(
                "--connections", $"Connections; 0: one for every {LoadPlan.ClientsPerConnection} clients.",
                _defaults.Connections);
            _keys = Defaulted("--keys", "Different keys; each request selects one at random.", _defaults.Keys);
            _keyBytes = Defaulted("--key-bytes", "The length of a key.", _defaults.KeyBytes);
            _valueBytes = Defaulted("--value-bytes", "The length of a value.", _defaults.ValueBytes);
            _putPercent = Defaulted("--put-percent", "The percentage of puts, for mixed.", _defaults.PutPercent);
            _requests = Defaulted("--requests", "Measure this many requests; 0: use --seconds.", _defaults.Requests);
            _seconds = Defaulted("--seconds", "The duration of the measurement.", _defaults.Duration.TotalSeconds);
            _warmup = Defaulted("--warmup", "Requests before the measurement.", _defaults.Warmup);
            _seed = Defaulted("--seed", "The seed for keys and values.", _defaults.Seed);
        }

        public Option<bool> Leader { get; } =
            new("--leader") { Description = "Find the leader among the endpoints and send all requests to it." };

        public Option<bool> Fill { get; } =
            new("--fill") { Description = "First put every key once, so that gets find it." };

        public Option<bool> Json { get; } = new("--json") { Description = "Print the result as one line of JSON." };

        public void AddTo(Command command)
        {
            command.Add(_mode);
            foreach (var option in new Option[]
            {
                _endpoints, Leader, _clients, _connections, _requests, _seconds, _warmup, Fill, _serializable,
                _putPercent, _keys, _keyBytes, _valueBytes, _seed, _serverProcesses, Json,
            })
            {
                command.Add(option);
            }
            _serverProcesses.Validators.Add(result =>
            {
                if (!result.Tokens.All(token =>
                    token.Value.Split(',').All(text => int.TryParse(text, CultureInfo.InvariantCulture, out var _))))
                {
                    result.AddError("--server-pids: write process ids with commas between");
                }
                else if (result.Tokens.SelectMany(token => token.Value.Split(','))
                    .FirstOrDefault(id => !Directory.Exists($"/proc/{id.Trim()}")) is { } missing)
                {
                    result.AddError($"--server-pids: there is no process {missing} in /proc; this option needs Linux");
                }
            });
            ClientCommands.Bound(_seconds, value => value is > 0 and <= 86_400, "must be above 0 and at most 86400");
        }

        public LoadPlan ToPlan(ParseResult parsed)
        {
            var mode = Modes[parsed.GetRequiredValue(_mode)];
            var processes = parsed.GetValue(_serverProcesses) ?? "";
            return _defaults with
            {
                Endpoints = parsed.GetRequiredValue(_endpoints),
                Mode = mode == LoadMode.Get && parsed.GetValue(_serializable) ? LoadMode.GetSerializable : mode,
                Clients = parsed.GetValue(_clients),
                Connections = parsed.GetValue(_connections),
                Keys = parsed.GetValue(_keys),
                KeyBytes = parsed.GetValue(_keyBytes),
                ValueBytes = parsed.GetValue(_valueBytes),
                PutPercent = parsed.GetValue(_putPercent),
                Requests = parsed.GetValue(_requests),
                Duration = TimeSpan.FromSeconds(parsed.GetValue(_seconds)),
                Warmup = parsed.GetValue(_warmup),
                Seed = parsed.GetValue(_seed),
                ServerProcesses =
                    [.. processes.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(text =>
                        int.Parse(text, CultureInfo.InvariantCulture))],
            };
        }

        private static Option<T> Defaulted<T>(string name, string description, T value) =>
            new(name) { Description = description, DefaultValueFactory = _ => value };
    }
}
