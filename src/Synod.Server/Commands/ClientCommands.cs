using System.CommandLine;
using System.Globalization;
using System.Text;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Commands;

/// <summary>
/// The commands for clients: put, get, del, watch, status and check. <see cref="ClientActions"/> implements them.
/// </summary>
internal static class ClientCommands
{
    private const double TimeoutSecondsDefault = 5;
    public const string EndpointsVariable = "SYNOD_ENDPOINTS";
    private const string EndpointsDefault = "http://127.0.0.1:2379";

    /// <summary>`synod put`.</summary>
    public static Command Put()
    {
        var key = new Argument<string>("key") { Description = "The key." };
        var value = new Argument<string?>("value")
        {
            Description = "The value. Without it, the bytes of standard input are stored.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("put", "Write one key.\n\n  synod put greeting hello\n  date | synod put now")
        {
            key, value.MayBeEmpty(),
        };
        Bind(command, async (parsed, actions, cancellation) =>
        {
            StoredValue bytes = parsed.GetValue(value) is { } text
                ? Encoding.UTF8.GetBytes(text)
                : await StandardStreams.ReadValueAsync(cancellation).ConfigureAwait(false);
            return await actions.PutAsync(parsed.GetRequiredValue(key), bytes, cancellation).ConfigureAwait(false);
        });
        return command;
    }

    /// <summary>`synod get`.</summary>
    public static Command Get()
    {
        var key = new Argument<string>("key")
        {
            Description = "The key, or with --prefix the start of keys (\"\" for all).",
        };
        var prefix = Prefix();
        var json = Json();
        var revision = Number("--rev", "Read the store at this revision (0: the latest).");
        var limit = Number("--limit", "Print at most this many keys (0: all).");
        var keysOnly = new Option<bool>("--keys-only") { Description = "Print no values." };
        var raw = new Option<bool>("--raw")
        {
            Description = "Print only the bytes of the value, without a line break. A missing key is an error.",
        };
        var serializable = new Option<bool>("--serializable")
        {
            Description = "Read from one node only. This works without a majority; the data may be out of date.",
        };
        var command = new Command(
            "get",
            "Print keys and values, one per line. Nothing is printed for a missing key.\n\n" +
            "  synod get greeting\n  synod get --prefix users/ --keys-only --limit 10\n" +
            "  synod get logo --raw > logo.png")
        {
            key.MayBeEmpty(), prefix, revision, limit, keysOnly, raw, serializable, json,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(raw) && new[] { prefix, keysOnly, json }.Any(result.GetValue))
            {
                result.AddError("--raw prints one value, so leave out --prefix, --keys-only and --json");
            }
        });
        Bind(command, (parsed, actions, cancellation) => actions.GetAsync(
            new GetOptions(parsed.GetRequiredValue(key))
            {
                Prefix = parsed.GetValue(prefix),
                Revision = parsed.GetValue(revision),
                Limit = parsed.GetValue(limit),
                KeysOnly = parsed.GetValue(keysOnly),
                Raw = parsed.GetValue(raw),
                Serializable = parsed.GetValue(serializable),
                Json = parsed.GetValue(json),
            },
            cancellation));
        return command;
    }

    /// <summary>`synod del`.</summary>
    public static Command Delete()
    {
        var key = new Argument<string?>("key")
        {
            Description = "The key, or with --prefix the start of keys.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var prefix = Prefix();
        var all = new Option<bool>("--all") { Description = "Delete all keys, including those of locks." };
        var inParts = new Option<bool>("--in-parts")
        {
            Description = "With --prefix or --all: use many short writes, which delay no other client. Others can "
                + "see the state between them.",
        };
        var command = new Command("del", "Delete a key, or with --prefix all keys that begin with it.")
        {
            key.MayBeEmpty(), prefix, all, inParts,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(key) is "")
            {
                result.AddError("<key> is empty; check the variables of your script, or write --all for all keys");
            }
            else if (result.GetValue(all) == (result.GetValue(key) is not null))
            {
                result.AddError("name either a key, or --all for all keys");
            }
            else if (result.GetValue(inParts) && !result.GetValue(prefix) && !result.GetValue(all))
            {
                result.AddError("--in-parts needs --prefix or --all");
            }
        });
        Bind(command, (parsed, actions, cancellation) => parsed.GetValue(inParts)
            ? actions.DeleteInPartsAsync(parsed.GetValue(key) ?? "", cancellation)
            : actions.DeleteAsync(
                parsed.GetValue(key) ?? "", parsed.GetValue(prefix) || parsed.GetValue(all), cancellation));
        return command;
    }

    /// <summary>`synod watch`.</summary>
    public static Command Watch()
    {
        var key = new Argument<string>("key")
        {
            Description = "The key, or with --prefix the start of keys (\"\" for all).",
        };
        var prefix = Prefix();
        var json = Json();
        var revision = Number("--rev", "Start with the changes of this revision (0: new changes only).");
        var command = new Command(
            "watch",
            "Print changes until Ctrl-C: PUT or DELETE, the key, and the value of a put. If the connection breaks,\n" +
            "the watch continues at another endpoint without gaps or repetitions.\n\n  synod watch --prefix users/ --rev 1")
        {
            key.MayBeEmpty(), prefix, revision, json,
        };
        Bind(command, (parsed, actions, cancellation) => actions.WatchAsync(
            parsed.GetRequiredValue(key), parsed.GetValue(prefix), parsed.GetValue(revision), parsed.GetValue(json),
            cancellation));
        return command;
    }

    /// <summary>`synod status`.</summary>
    public static Command Status()
    {
        var json = Json();
        var command = new Command(
            "status",
            "Print a table of all members of the cluster: the version of Synod (VERSION), the version of the etcd\n" +
            "API (API), the leader, its ballot round (TERM), the last applied slot (INDEX), and whether it is ready\n" +
            "(STATE). Notes say what keeps a store below full strength, what to do about it, and how many failures\n" +
            "the cluster can take. The exit code is 1 if a member does not answer.\n\n" +
            "  synod status --endpoints 10.0.0.1:2379") { json };
        Bind(
            command, (parsed, actions, cancellation) => actions.StatusAsync(parsed.GetValue(json), cancellation),
            "Client addresses, comma-separated. The first node that answers lists the other members.");
        return command;
    }

    /// <summary>`synod check`.</summary>
    public static Command Check()
    {
        var json = Json();
        var ignore = new Option<string[]>("--ignore")
        {
            Description = "Checks whose findings you accept, comma-separated. Each finding begins with its check.",
            HelpName = "check,...",
        };
        var command = new Command(
            "check",
            "List what would hurt a running cluster later, each with its remedy: flags that could found a second\n" +
            "cluster, no TLS or users, certificates that end or would be refused, wrong clocks, slow disks, limits\n" +
            "that are nearly reached, missing backups, mixed versions or settings, and members that do not answer.\n" +
            "The exit code is 0 if nothing was found, and 1 after a finding or if nothing could be checked.\n\n" +
            "  synod check --endpoints 10.0.0.1:2379\n  synod check --json --ignore no_tls")
        {
            json, ignore.MayBeEmpty(),
        };
        Bind(
            command,
            async (parsed, actions, cancellation) =>
            {
                var ignored = string.Join(',', parsed.GetValue(ignore) ?? [])
                    .Split(',', StringSplitOptions.TrimEntries);
                var local = ClusterFolder.OfClient(parsed) is { } folder
                    ? IssuedCertificates.Check(folder.CertificatesDirectory, DateTimeOffset.UtcNow)
                    : [];
                if (FolderHints.OpenReplacement(parsed) is { } finding)
                {
                    local.Add(finding);
                }
                return await actions.CheckAsync(parsed.GetValue(json), ignored, local, cancellation)
                    .ConfigureAwait(false);
            },
            "Client addresses, comma-separated. One is enough, because each member reports for all.");
        return command;
    }

    /// <summary>The option <c>--endpoints</c> of all client commands and of <c>synod bench</c>.</summary>
    public static Option<IReadOnlyList<Uri>> EndpointsOption(
        string which = "Client addresses, comma-separated, tried in order.") => new("--endpoints")
        {
            Description = $"{which} The default is ${EndpointsVariable}, if it is set.",
            HelpName = "host:port,...",
            CustomParser = result =>
            {
                try
                {
                    return EtcdEndpoints.Parse(
                        UrlSecrets.MaskEndpoints(string.Join(',', result.Tokens.Select(token => token.Value))));
                }
                catch (FormatException exception)
                {
                    result.AddError($"--endpoints: {exception.Message}");
                    return null;
                }
            },
            DefaultValueFactory = result =>
            {
                try
                {
                    return EtcdEndpoints.Parse(EndpointText.DefaultOf(result, EndpointsVariable, EndpointsDefault));
                }
                catch (FormatException exception)
                {
                    result.AddError($"{EndpointsVariable}: {exception.Message}");
                    return [];
                }
            },
        };

    /// <summary>
    /// Refuses numbers outside the range of an option. The parser itself refuses a text that is no number.
    /// </summary>
    public static void Bound<T>(Option<T> option, Predicate<T> isAllowed, string otherwise)
        where T : IParsable<T>
    {
        option.Validators.Add(result =>
        {
            var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : null;
            if (T.TryParse(text, CultureInfo.InvariantCulture, out var value) && !isAllowed(value))
            {
                result.AddError($"{option.Name} {otherwise}");
            }
        });
    }

    /// <summary>Adds the options that all client commands have, and sets the action.</summary>
    public static void Bind(
        Command command, Func<ParseResult, ClientActions, CancellationToken, Task<int>> action,
        string? whichEndpoints = null)
    {
        var endpoints = whichEndpoints is null ? EndpointsOption() : EndpointsOption(whichEndpoints);
        var timeout = TimeoutOption(TimeoutSecondsDefault);
        command.Add(endpoints);
        command.Add(timeout);
        var credentials = new CredentialOptions(command);
        command.SetAction((parsed, cancellation) =>
        {
            var actions = new ClientActions(
                parsed.GetRequiredValue(endpoints), TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
            {
                Credentials = credentials.Read(parsed),
                FindFolder = () => ClusterFolder.OfClient(parsed),
            };
            return action(parsed, actions, cancellation);
        });
    }

    /// <summary>The option <c>--timeout</c>.</summary>
    public static Option<double> TimeoutOption(double secondsDefault)
    {
        var timeout = new Option<double>("--timeout")
        {
            Description = "Seconds to wait for the answer of one endpoint.",
            HelpName = "seconds",
            DefaultValueFactory = _ => secondsDefault,
        };
        Bound(timeout, value => value is > 0 and <= 3600, "must be above 0 and at most 3600 seconds");
        return timeout;
    }

    private static Option<bool> Prefix() =>
        new("--prefix") { Description = "Select all keys that begin with the key." };

    public static Option<bool> Json() => new("--json") { Description = "Print JSON, one object per line." };

    private static Option<long> Number(string name, string description)
    {
        var option = new Option<long>(name) { Description = description };
        Bound(option, value => value >= 0, "must not be negative");
        return option;
    }
}
