using Synod.Api.Redis.Connections;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis;

/// <summary>Addresses and limits of a <see cref="RedisApi"/>.</summary>
internal sealed record RedisApiOptions
{
    /// <summary>The default of <see cref="ScriptStepsMax"/>, and its lowest value.</summary>
    public const int ScriptStepsLowest = Changes.WorkBudget.StepsMax;

    /// <summary>The highest value of <see cref="ScriptStepsMax"/>.</summary>
    public const int ScriptStepsHighest = 10 * ScriptStepsLowest;

    /// <summary>
    /// Where to listen: <c>redis://host:port</c>, where the host is an IP address or <c>localhost</c>, or
    /// <c>unix://</c> and the path of a socket file. Port 0 selects a free one.
    /// </summary>
    public IReadOnlyList<string> ListenUrls { get; init; } = ["redis://127.0.0.1:6379"];

    /// <summary>
    /// The addresses of this node that SENTINEL and CLUSTER tell clients, as <c>redis://host:port</c>. By default they
    /// follow from <see cref="ListenUrls"/>.
    /// </summary>
    public IReadOnlyList<string> AdvertiseUrls { get; init; } = [];

    /// <summary>
    /// Whether all commands of a pipeline take effect in their order, as in Redis. Switch it off only for bulk loads:
    /// then only messages, scripts, transactions and commands that can free a lock wait for earlier commands.
    /// </summary>
    public bool OrdersPipelines { get; init; } = true;

    /// <summary>
    /// The steps of work after which a script of this node's clients is stopped. The node that runs a script serves no
    /// other Redis client meanwhile.
    /// </summary>
    public int ScriptStepsMax { get; init; } = ScriptStepsLowest;

    /// <summary>
    /// The connection limit that INFO shows. The HTTP host enforces the actual limit, for all APIs together.
    /// </summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>Commands that are still arriving may use this many bytes on all connections together.</summary>
    public long ReceivedBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>Answers that clients have not taken yet may use this many bytes on all connections together.</summary>
    public long AnswersBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>The id of the running node in INFO. Clients detect a restart by a new id.</summary>
    public string RunId { get; init; } = Guid.NewGuid().ToString("N");

    /// <summary>Returns the mark of the cluster, for INFO.</summary>
    internal Func<string> Cluster { get; init; } = static () => "";

    /// <summary>Returns the cluster's Unix milliseconds if they are known. Without it, the own clock counts.</summary>
    internal Func<long?>? AgreedTime { get; init; }

    /// <summary>The users of the cluster; null allows everything to every client.</summary>
    public Authenticator? Authenticator { get; init; }

    /// <summary>The context of a hosted node; null for one with only <see cref="Authenticator"/>.</summary>
    internal ClientContext? Clients { get; init; }

    /// <summary>Draws the seed of each script's <c>math.random</c>. Several threads use it at once.</summary>
    internal Random Random { get; init; } = Random.Shared;

    /// <summary>How long a transaction may wait behind others of this node.</summary>
    internal TimeSpan QueueDelayMax { get; init; } = PromptRegisters.DelayMax;

    /// <summary>Reaches the APIs of the other members; null if there are none.</summary>
    internal IMemberRelay? Relay { get; init; }

    /// <summary>The host under which clients know this node; it replaces a wildcard in an address.</summary>
    internal string? OwnHost { get; init; }
}
