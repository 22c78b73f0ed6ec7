using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Scripts;

/// <summary>EVAL, EVALSHA and SCRIPT.</summary>
internal sealed class ScriptCommands
{
    public const string NoScript = "NOSCRIPT No matching script. Please use EVAL.";

    /// <summary>The maximum size of all known scripts. If one is missing, the client sends it again.</summary>
    private const long ScriptsBytesMax = 16 * 1024 * 1024;
    private const long ScriptsBytesMin = 2 * 1024 * 1024;

    private const int HashLength = 40;

    private readonly RegisterCalls _registers;
    private readonly MemberMessages _members;
    private readonly Publisher _publisher;
    private readonly SharedCache _scripts;
    private readonly RedisApiOptions _options;
    private readonly UndeclaredKeyLog _undeclaredKeys;

    public ScriptCommands(
        RegisterCalls registers, MemberMessages members, Publisher publisher, ClientContext clients,
        RedisApiOptions options, UndeclaredKeyLog undeclaredKeys)
    {
        _registers = registers;
        _members = members;
        _publisher = publisher;
        _options = options;
        _undeclaredKeys = undeclaredKeys;
        _scripts = new(
            members, (MemberMessage.KeepScript, MemberMessage.FindScript), HashOf,
            clients.Claim("scripts", ScriptsBytesMax, ScriptsBytesMin));
        members.Handle(MemberMessage.ClearScripts, _ =>
        {
            _scripts.ClearHere();
            return default;
        });
    }

    public static CommandSpec[] All =>
    [
        Evaluating("eval", isRead: false),
        Evaluating("evalsha", isRead: false),
        Evaluating("eval_ro", isRead: true),
        Evaluating("evalsha_ro", isRead: true),
        new CommandSpec("script", -2, static (s, command, reply) => s.Handlers.Scripts.ManageAsync(command, reply))
        {
            Rule = static (_, arguments, _) => arguments.Count < 2 || !arguments.Is(1, "FLUSH"u8),
        }.WithoutData(),
    ];

    /// <summary>The name of a script for EVALSHA.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "Redis's protocol names scripts by their SHA-1.")]
    public static string HashOf(ReadOnlySpan<byte> script) => Convert.ToHexStringLower(SHA1.HashData(script));

    /// <summary>
    /// The change for a command with a valid number of keys; null if its script is unknown.
    /// </summary>
    public async ValueTask<Command?> ChangeOfAsync(ClientSession session, Command command, long now)
    {
        var script = command.Memory(1);
        if (!command.Arguments.Name.StartsWith("evalsha", StringComparison.Ordinal))
        {
            _scripts.AddHere(script.Span);
        }
        else if (await FindAsync(command.Arguments.TextOf(1)).ConfigureAwait(false) is { } known)
        {
            script = known;
        }
        else
        {
            return null;
        }
        if (!_publisher.HasMajority && MentionsPublish(script.Span))
        {
            await _publisher.WaitForMajorityAsync(isTimeShared: true).ConfigureAwait(false);
        }
        var given = Enumerable.Range(2, command.Arguments.Count - 2).Select(command.Memory).ToList();
        var permissions = ScriptPermissions.Encode(
            IsReadOnly(command.Arguments), _publisher.HasMajority, _options, session.Login.Rights, given.Skip(1));
        return Command.Of(session.Protocol, now, [ScriptChange.Name, script, .. given, permissions]);
    }

    /// <summary>Tells the operator about the outcome of a script or transaction, if Synod has refused it.</summary>
    public void Record(ClientSession session, Command command, ReadOnlySpan<byte> outcome)
    {
        session.Login.Evaluated(command, outcome);
        _undeclaredKeys.Take(session, outcome);
    }

    /// <summary>Whether a string ends with the command's name. A field like <c>published</c> must not delay.</summary>
    public static bool MentionsPublish(ReadOnlySpan<byte> script) =>
        Encoding.Latin1.GetString(script) is var text
        && (text.Contains("publish'", StringComparison.OrdinalIgnoreCase)
            || text.Contains("publish\"", StringComparison.OrdinalIgnoreCase));

    private static CommandSpec Evaluating(string name, bool isRead) =>
        new(name, -3, static (s, command, reply) => s.Handlers.Scripts.EvaluateAsync(s, command, reply))
        {
            IsScript = true,
            IsRead = isRead,
            Keys = KeyPlaces.Counted(2),
            InMulti = InMulti.Queued,
            CheckQueued = static (_, command) => CheckKeyCount(command.Arguments),
        };

    private static bool IsReadOnly(Arguments arguments) => CommandTable.Find(arguments[0])!.IsRead;

    /// <summary>Returns null, or why the script cannot run.</summary>
    private static string? CheckKeyCount(Arguments arguments) =>
        !Numbers.TryRead(arguments[2], out long keys) ? Errors.NoInteger
        : keys < 0 ? "ERR Number of keys can't be negative"
        : keys > arguments.Count - ScriptChange.FirstKey ? "ERR Number of keys can't be greater than number of args"
        : null;

    private ValueTask<byte[]?> FindAsync(string name) => name.Length == HashLength ? _scripts.FindAsync(name) : default;

    private async ValueTask EvaluateAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var (error, keys) = (CheckKeyCount(command.Arguments), KeyPlaces.Counted(2).IndexesIn(command.Arguments));
        if (error is not null
            || await ChangeOfAsync(session, command, command.Arguments.Now).ConfigureAwait(false) is not { } change)
        {
            reply.Error(error ?? NoScript);
            return;
        }
        var outcome = keys.Length == 1
            ? await _registers.ChangeAsync(
                Databases.RegisterOf(session.Database, command.Memory(keys[0])), change, session.Protocol)
                .ConfigureAwait(false)
            : await _registers.ComputeAsync(session.Database, command, keys, change, IsReadOnly(command.Arguments))
                .ConfigureAwait(false);
        Record(session, command, outcome.Span);
        await _publisher.CompleteAsync(outcome, reply).ConfigureAwait(false);
    }

    private async ValueTask ManageAsync(Command command, ReplyWriter reply)
    {
        switch (command.Arguments.TextOf(1).ToUpperInvariant(), command.Arguments.Count)
        {
            case ("LOAD", 3) when CompiledScript.Of(command.Arguments[2], out var error) is null:
                ScriptAnswer.WriteError(error!, reply);
                break;
            case ("LOAD", 3):
                reply.Bulk(await _scripts.AddAsync(command.Memory(2)).ConfigureAwait(false));
                break;
            case ("EXISTS", > 2 and var count):
                reply.Array(count - 2);
                for (var i = 2; i < count; i++)
                {
                    reply.Integer(await FindAsync(command.Arguments.TextOf(i)).ConfigureAwait(false) is not null);
                }
                break;
            case ("FLUSH", <= 3):
                _scripts.ClearHere();
                await _members.SendAsync(MemberMessage.ClearScripts).ConfigureAwait(false);
                reply.Ok();
                break;
            case ("KILL", _):
                reply.Error("NOTBUSY No scripts in execution right now.");
                break;
            default:
                reply.Error($"ERR unknown subcommand or wrong number of arguments for '{command.Arguments.TextOf(1)}'. "
                    + "Try SCRIPT HELP.");
                break;
        }
    }
}
