using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Hosting.Audit;
using Synod.KeyValue.Access;

namespace Synod.Api.Redis.Changes;

/// <summary>Executes a command on registers and writes its answer.</summary>
/// <param name="register">
/// The register of the command's key. A command that can have several finds them with <see cref="RegisterEdit.Of"/>.
/// </param>
/// <param name="arguments">All arguments of the command, including its name and keys.</param>
/// <param name="reply">Receives exactly one answer.</param>
internal delegate void KeyFunction(RegisterEdit register, Arguments arguments, ReplyWriter reply);

/// <summary>Executes a command that needs its connection, after all earlier commands of it have ended.</summary>
internal delegate ValueTask SessionFunction(ClientSession session, Command command, ReplyWriter reply);

/// <summary>Whether a user without the role root may run a command.</summary>
internal delegate bool RightsRule(Rights rights, Arguments arguments, ClientSession session);

/// <summary>What the audit line of a refused command names. It must not be a value.</summary>
internal delegate AuditObject RefusedSubject(Rights rights, Arguments arguments);

/// <summary>How a command can free a lock. In a pipeline, such a command waits for the work under the lock.</summary>
internal enum Release
{
    None,

    /// <summary>It waits for all earlier commands but deletions.</summary>
    Deletion,

    /// <summary>It waits for all earlier commands.</summary>
    Unlock,
}

/// <summary>What a command does between MULTI and EXEC.</summary>
internal enum InMulti
{
    Refused,
    Queued,
    RunsAtOnce,
}

/// <summary>A row of the <see cref="CommandTable"/>.</summary>
/// <param name="Name">The name in lower case.</param>
/// <param name="Arity">The number of arguments, including the name. A negative number means at least that many.</param>
internal sealed record CommandSpec(string Name, int Arity)
{
    /// <summary>Describes a command on registers. By default, its first argument is its only key.</summary>
    public CommandSpec(string name, int arity, bool isRead, KeyFunction function, KeyPlaces? keys = null)
        : this(name, arity) =>
        (IsRead, Function, Keys, InMulti) = (isRead, function, keys ?? KeyPlaces.One, InMulti.Queued);

    /// <summary>Describes a command that needs its connection.</summary>
    public CommandSpec(string name, int arity, SessionFunction function)
        : this(name, arity) => SessionFunction = function;

    /// <summary>Describes a command that needs its connection, and answers at once.</summary>
    public CommandSpec(string name, int arity, Action<ClientSession, Command, ReplyWriter> function)
        : this(name, arity) => SessionFunction = (session, command, reply) =>
        {
            function(session, command, reply);
            return default;
        };

    /// <summary>A script can call exactly the commands that have such a function.</summary>
    public KeyFunction? Function { get; init; }

    /// <summary>If there is one, a connection calls it in place of <see cref="Function"/>.</summary>
    public SessionFunction? SessionFunction { get; }

    public KeyPlaces Keys { get; init; }

    /// <summary>Whether the command never changes a register.</summary>
    public bool IsRead { get; init; }

    /// <summary>If a batch can split the command by its keys: the name of the command for each key.</summary>
    public byte[]? ForEachKey { get; init; }

    public InMulti InMulti { get; init; }

    /// <summary>Returns null, or why a transaction cannot have the command with these arguments.</summary>
    public Func<ClientSession, Command, string?>? CheckQueued { get; init; }

    /// <summary>
    /// Replaces the check of the keys. A command with no rule and no keys needs root, unless it uses no data.
    /// </summary>
    public RightsRule? Rule { get; init; }

    /// <summary>For a command whose <see cref="Rule"/> checks channels or patterns in place of keys.</summary>
    public RefusedSubject? Subject { get; init; }

    /// <summary>Whether the command needs no login.</summary>
    public bool IsOpenToAll { get; init; }

    /// <summary>Whether the command reads and changes no data with some arguments. Null means never.</summary>
    public Func<Arguments, bool>? UsesNoData { get; init; }

    /// <summary>Whether a subscriber can send the command in version 2 of the protocol.</summary>
    public bool IsForSubscribers { get; init; }

    public ChannelKind? Publishes { get; init; }

    public bool IsScript { get; init; }

    /// <summary>Whether clients cannot send this command. The API creates it from other commands.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The internal command that members send to each other under the same name.</summary>
    public CommandSpec? ChangeOfSameName { get; init; }

    /// <summary>Whether only Redis has the command. Its function answers with a hint.</summary>
    public bool IsUnsupported { get; init; }

    /// <summary>
    /// Whether the answer depends on the version of the register. Such a command does not share a change with others,
    /// because they would all have the same version.
    /// </summary>
    public bool UsesVersion { get; init; }

    /// <summary>
    /// From this number of arguments on, the result depends on the time that remains until a key expires.
    /// </summary>
    public int ReadsTimeToLiveFrom { get; init; } = int.MaxValue;

    public Release Release { get; init; }

    /// <summary>
    /// Whether the only work of the command on one key is to copy its arguments. It needs no <see cref="WorkShare"/>.
    /// </summary>
    public bool IsLight { get; init; }

    /// <summary>Whether the command can use the whole budget of a <see cref="Transactions.LongCall"/>.</summary>
    public bool MayRunLong { get; init; }

    /// <summary>For a command that fills a gap with zeros: the offset in bytes at which it writes.</summary>
    public Func<Arguments, long>? WritesAt { get; init; }

    /// <summary>Whether a full disk accepts the command.</summary>
    public bool TakesNoSpace { get; init; }

    /// <summary>If the arguments are commands: the index of the first one.</summary>
    public int? FirstCommand { get; init; }

    public bool ReadsTimeToLive(int count) => count >= ReadsTimeToLiveFrom;

    /// <summary>Whether a command can have this many arguments, including its name.</summary>
    public bool Accepts(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    /// <summary>
    /// Whether the command with this many arguments is a change or read of the register of its first argument.
    /// </summary>
    public bool IsOnOneKey(int count) => Function is not null && Accepts(count)
        && (Keys.IsOne || (ForEachKey is not null && count == 1 + Keys.Step));

    /// <summary>The same command, allowed for every authenticated user.</summary>
    public CommandSpec WithoutData() => this with { UsesNoData = static _ => true };
}
