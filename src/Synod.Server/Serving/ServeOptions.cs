using Microsoft.Extensions.Logging;
using Synod.Hosting;
using Synod.Objects;

namespace Synod.Server.Serving;

/// <summary>The format of log lines.</summary>
internal enum LogFormat
{
    /// <summary>One line of text.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}

/// <summary>The settings of <c>synod serve</c>: the node's, and those of the process around it.</summary>
internal sealed record ServeOptions
{
    /// <summary>The node's own settings.</summary>
    public required NodeHostOptions Node { get; init; }

    /// <summary>Where to listen for Redis clients; empty for a node without registers.</summary>
    public required IReadOnlyList<string> ListenRedisUrls { get; init; }

    /// <summary>Where to listen for ZeroMQ clients; empty for none.</summary>
    public required IReadOnlyList<string> ListenZeroMqUrls { get; init; }

    /// <summary>Where to listen for ZEO clients; empty for a node without object databases.</summary>
    public required IReadOnlyList<string> ListenZeoUrls { get; init; }

    /// <summary>The names of the object databases.</summary>
    public required IReadOnlyList<string> ZeoStorages { get; init; }

    /// <summary>Whether packing removes objects that the root does not reach.</summary>
    public bool ZeoPackGc { get; init; } = true;

    /// <summary>Whether ZEO clients can only read through this node.</summary>
    public bool ZeoReadOnly { get; init; }

    /// <summary>The time between the vote of a ZEO client and its finish.</summary>
    public TimeSpan ZeoTransactionTimeout { get; init; } = new TransactionLimits().VotedMax;

    /// <summary>Host names before which S3 clients can put a bucket.</summary>
    public IReadOnlyList<string> S3Domains { get; init; } = [];

    /// <summary>Where to listen for S3 clients; empty for a node without an object store.</summary>
    public required IReadOnlyList<string> ListenS3Urls { get; init; }

    /// <summary>The pause between two passes of repair and collection.</summary>
    public required TimeSpan S3CollectInterval { get; init; }

    /// <summary>Whether S3 clients need an access key, but no certificate.</summary>
    public bool S3KeysOnly { get; init; }

    /// <summary>Origins of other web sites whose pages may use the JSON gateway.</summary>
    public required IReadOnlyList<string> OriginsAllowed { get; init; }

    /// <summary>The lowest level that is logged.</summary>
    public required LogLevel LogLevel { get; init; }

    /// <summary>The format of log lines.</summary>
    public required LogFormat LogFormat { get; init; }

    /// <summary>Whether the log goes to standard output instead of standard error.</summary>
    public bool LogsToStandardOutput { get; init; }

    /// <summary>
    /// One line for each setting that is accepted, but probably does not do what the operator expects.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>
    /// Settings of etcd that were given and have no effect, by the flag, variable or place in the file.
    /// </summary>
    public IReadOnlyList<string> SettingsWithoutEffect { get; init; } = [];

    /// <summary>
    /// Whether a supervisor started this process. The process then stops when its standard input ends. It ignores
    /// Ctrl-C and a closed terminal, because the supervisor handles them.
    /// </summary>
    public bool StopsWithStandardInput { get; init; }
}
