using System.CommandLine;
using System.Globalization;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Registers;
using Synod.Server.Serving;
using Synod.Storage.Disks;

namespace Synod.Server.Commands;

/// <summary><c>synod register</c>: the keys that need no leader, which Redis clients use too.</summary>
internal static class RegisterCommand
{
    private const string EndpointsVariable = "SYNOD_REDIS_ENDPOINTS";
    private const string EndpointsDefault = "127.0.0.1:6379";
    private const string Examples = """
        Examples:
          synod register set color red --ttl 1h
          synod register cas color red blue
          synod register lock report worker-1 --ttl 30s     prints a fencing token
          synod register scan user:
          synod register export backup.resp                 redis-cli --pipe < backup.resp loads it into a Redis
          synod register import /var/lib/redis/dump.rdb

        Registers are a store of their own: synod get and etcd clients do not see them.
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly Option<string> Endpoints = new("--endpoints")
    {
        Description = $"Addresses for Redis clients, comma-separated, tried in order. The default is ${EndpointsVariable}, if it is set.",
        HelpName = "host:port,...",
        Recursive = true,
        DefaultValueFactory = result => EndpointText.DefaultOf(result, EndpointsVariable, EndpointsDefault),
    };

    public static Command Build()
    {
        var command = new Command("register", "Read and change keys that need no leader (registers).")
        {
            Endpoints, Get(), Set(), Delete(), CompareAndSet(), Lock(), Unlock(), Scan(), Export(), Import(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static Command Get()
    {
        var key = Key();
        return Bind(
            new Command("get", "Print the value of a key. The exit code is 1 if it has none.") { key },
            async (parsed, client) =>
            {
                var value = await client.SendAsync("GET", parsed.GetRequiredValue(key)).ConfigureAwait(false);
                if (value.IsNull)
                {
                    return ExitCode.Failed;
                }
                StandardStreams.WriteLine(parsed.InvocationConfiguration.Output, (byte[])value!);
                return ExitCode.Ok;
            });
    }

    private static Command Set()
    {
        var (key, value, time) = (Key(), Text("value", "The value.").MayBeEmpty(), TimeToLive());
        return Bind(new Command("set", "Write a key.") { key, value, time }, async (parsed, client) =>
        {
            object[] arguments = [parsed.GetRequiredValue(key), parsed.GetRequiredValue(value)];
            arguments = parsed.GetValue(time) is { } text ? [.. arguments, "PX", Milliseconds(text)] : arguments;
            await client.SendAsync("SET", arguments).ConfigureAwait(false);
            return ExitCode.Ok;
        });
    }

    private static Command Delete()
    {
        var key = Key();
        return Bind(
            new Command("del", "Delete a key. The exit code is 1 if it had no value.") { key },
            async (parsed, client) =>
            (long)await client.SendAsync("DEL", parsed.GetRequiredValue(key)).ConfigureAwait(false) == 1
                ? ExitCode.Ok : ExitCode.Failed);
    }

    private static Command CompareAndSet()
    {
        var key = Key();
        var expected = Text("expected", "The value that the key must have.").MayBeEmpty();
        var value = Text("value", "The new value.").MayBeEmpty();
        return Bind(
            new Command("cas", "Write a key if it has the expected value. The exit code is 1 if it has another one.")
            {
                key, expected, value,
            },
            async (parsed, client) => (long)await client.SendAsync(
                "CAS", parsed.GetRequiredValue(key), parsed.GetRequiredValue(expected), parsed.GetRequiredValue(value))
                .ConfigureAwait(false) == 1 ? ExitCode.Ok : ExitCode.Failed);
    }

    private static Command Lock()
    {
        var (key, owner, time) = (Key(), Owner(), TimeToLive());
        time.DefaultValueFactory = _ => "30s";
        return Bind(
            new Command(
                "lock", "Take a lock and print its fencing token. The exit code is 1 if another owner holds it.")
            {
                key, owner, time,
            },
            async (parsed, client) =>
            {
                var token = await client.SendAsync(
                    "LOCK", parsed.GetRequiredValue(key), parsed.GetRequiredValue(owner),
                    Milliseconds(parsed.GetRequiredValue(time)!)).ConfigureAwait(false);
                return token.IsNull ? ExitCode.Failed : await PrintAsync(parsed, (string)token!).ConfigureAwait(false);
            });
    }

    private static Command Unlock()
    {
        var (key, owner) = (Key(), Owner());
        return Bind(
            new Command("unlock", "Release a lock. The exit code is 1 if the owner does not hold it.") { key, owner },
            async (parsed, client) => (long)await client.SendAsync(
                "UNLOCK", parsed.GetRequiredValue(key), parsed.GetRequiredValue(owner)).ConfigureAwait(false) == 1
                ? ExitCode.Ok : ExitCode.Failed);
    }

    private static Command Scan()
    {
        var prefix = Prefix();
        return Bind(new Command("scan", "Print all keys, or those with a prefix.") { prefix }, async (parsed, client) =>
        {
            var keys = RegisterKeys.ScanAsync(client, parsed.GetValue(prefix) ?? "");
            await foreach (var key in keys.ConfigureAwait(false))
            {
                StandardStreams.WriteLine(parsed.InvocationConfiguration.Output, key);
            }
            return ExitCode.Ok;
        });
    }

    private static Command Export()
    {
        var (file, prefix) = (Text("file", "The new file."), Prefix());
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists." };
        return Bind(
            new Command(
                "export", "Write all keys except locks to a file, as commands that a Redis understands too.")
            {
                file, prefix, force,
            },
            async (parsed, client) =>
            {
                var count = await SavedFile.WriteAsync(
                    parsed.GetRequiredValue(file), parsed.GetValue(force), DirectorySync.RunIfSupported,
                    into => RegisterFile.ExportAsync(
                        client, parsed.GetValue(prefix) ?? "", into, parsed.InvocationConfiguration.Error))
                    .ConfigureAwait(false);
                return await PrintAsync(parsed, string.Create(CultureInfo.InvariantCulture, $"exported {count} keys"))
                    .ConfigureAwait(false);
            });
    }

    private static Command Import()
    {
        var file = Text(
            "file",
            "A file of synod register export; a text file with one Redis command on each line; or the data of Redis "
            + "or Valkey: an RDB file, a file with .aof in its name, or the directory appendonlydir.");
        var skip = new Option<bool>("--skip-unsupported")
        {
            Description = "Import the data of Redis without the keys that registers cannot hold, such as streams.",
        };
        return Bind(
            new Command("import", "Load a file. An export or the data of Redis replaces keys that exist.") { file,
                skip },
            async (parsed, client) =>
            {
                if (DumpImport.TryRead(parsed.GetRequiredValue(file)) is { } dump)
                {
                    var keys = await DumpImport.RunAsync(
                        client, dump, parsed.GetValue(skip), parsed.InvocationConfiguration.Error)
                        .ConfigureAwait(false);
                    return await PrintAsync(
                        parsed, string.Create(CultureInfo.InvariantCulture, $"imported {keys} keys"))
                        .ConfigureAwait(false);
                }
                await using var from = await ImportInput
                    .OpenAsync(parsed.GetRequiredValue(file), CancellationToken.None).ConfigureAwait(false);
                var count = await RegisterImport.RunAsync(client, from, parsed.InvocationConfiguration.Error)
                    .ConfigureAwait(false);
                return await PrintAsync(parsed, string.Create(CultureInfo.InvariantCulture, $"ran {count} commands"))
                    .ConfigureAwait(false);
            });
    }

    private static Command Bind(Command command, Func<ParseResult, RegisterClient, Task<int>> action)
    {
        var credentials = new CredentialOptions(command);
        command.SetAction(async (parsed, _) =>
        {
            await using var client = await RegisterClient
                .ConnectAsync(parsed.GetRequiredValue(Endpoints), Timeout, credentials.Read(parsed))
                .ConfigureAwait(false);
            return await action(parsed, client).ConfigureAwait(false);
        });
        return command;
    }

    private static string Milliseconds(string text) =>
        DurationSetting.TryRead(text, out var time) && time > TimeSpan.Zero
            ? ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)
            : throw new UserErrorException(
                $"--ttl: \"{text}\" is no time; write 30s, 10m or 1h", SynodCommandLine.ExitCodeUsage);

    private static async Task<int> PrintAsync(ParseResult parsed, string line)
    {
        await parsed.InvocationConfiguration.Output.WriteLineAsync(line).ConfigureAwait(false);
        return ExitCode.Ok;
    }

    private static Argument<string> Key() => Text("key", "The key.");

    private static Argument<string> Owner() => Text("owner", "A text that no other client uses.");

    private static Argument<string> Text(string name, string description) => new(name) { Description = description };

    private static Argument<string?> Prefix() => new Argument<string?>("prefix")
    {
        Description = "Only keys that begin with it.",
        Arity = ArgumentArity.ZeroOrOne,
    }.MayBeEmpty();

    private static Option<string?> TimeToLive() => new("--ttl")
    {
        Description = "The time after which the key expires, for example 30s or 1h.",
        HelpName = "time",
    };
}
