using System.Globalization;
using System.Net;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Transactions;
using Synod.Node.Stores.Registers;

namespace Synod.Api.Redis.Sessions;

/// <summary>The state of one connection.</summary>
internal sealed class ClientSession(long id, EndPoint? remote, EndPoint? local, long connected)
{
    /// <summary>Ends the errors for a connection that <see cref="IsProbing"/>.</summary>
    public const string ProbingHint =
        "this connection seems to come from StackExchange.Redis, which must see a single server";

    /// <summary>The number of the connection on this node.</summary>
    public long Id => id;

    public EndPoint? Remote => remote;

    public EndPoint? Local => local;

    public bool HasTls { get; init; }

    /// <summary>
    /// Whether the client takes the type of the server from the commands that succeed, as StackExchange.Redis does. It
    /// would refuse all commands on keys for a sentinel, and those on several keys for a cluster.
    /// </summary>
    public bool IsProbing
    {
        get => field || LibraryName.StartsWith("SE.Redis", StringComparison.Ordinal);
        set;
    }

    /// <summary>Whether further bytes have arrived behind the running command.</summary>
    public bool HasMoreInput { get; set; }

    /// <summary>The registers, for commands that run alone.</summary>
    public RegisterCalls Registers { get; init; } = null!;

    public CommandHandlers Handlers { get; init; } = null!;

    /// <summary>The user.</summary>
    public required SessionLogin Login { get; init; }

    /// <summary>The version of the protocol for answers: 2 or 3.</summary>
    public int Protocol { get; set; } = 2;

    /// <summary>The database of the last SELECT that has succeeded.</summary>
    public int Database { get; set; }

    /// <summary>
    /// Whether the last SELECT was refused. Clients go on after that error, and their commands must not reach another
    /// database.
    /// </summary>
    public bool IsSelectRefused { get; set; }

    /// <summary>The name that the client gave itself.</summary>
    public string Name { get; set; } = "";

    /// <summary>The name of the client's library.</summary>
    public string LibraryName { get; set; } = "";

    /// <summary>The version of the client's library.</summary>
    public string LibraryVersion { get; set; } = "";

    /// <summary>The subscriptions and their messages.</summary>
    public required Subscriber Subscriber { get; init; }

    /// <summary>Writes the messages that wait. Only a running command may call it.</summary>
    public Func<ValueTask> WriteMessagesAsync { get; set; } = null!;

    /// <summary>The transaction of the connection, and the keys that it watches.</summary>
    public Transaction Transaction { get; } = new();

    /// <summary>The export in progress, or null.</summary>
    public WholeTransactions? Export { get; set; }

    /// <summary>Whether the connection closes after the written answers are sent.</summary>
    public bool IsClosing { get; set; }

    /// <summary>One line about the connection, as in Redis.</summary>
    /// <param name="now">The time in Unix milliseconds.</param>
    public string Describe(long now) => string.Create(
        CultureInfo.InvariantCulture,
        $"id={id} addr={remote} laddr={local} name={Name} age={(now - connected) / 1000} db={Database} ")
        + string.Create(
            CultureInfo.InvariantCulture,
            $"sub={Subscriber.CountOf(ChannelKind.Plain)} psub={Subscriber.CountOf(ChannelKind.Pattern)} ")
        + string.Create(
            CultureInfo.InvariantCulture,
            $"multi={Transaction.QueuedCount} user={Login.Name} lib-name={LibraryName} lib-ver={LibraryVersion} ")
        + string.Create(CultureInfo.InvariantCulture, $"resp={Protocol}");
}
