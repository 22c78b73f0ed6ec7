using System.Globalization;
using System.Net;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Sessions;

/// <summary>The state of one connection.</summary>
internal sealed class ClientSession(long id, EndPoint? remote, EndPoint? local, long connected)
{
    /// <summary>The number of the connection on this node.</summary>
    public long Id => id;

    /// <summary>The user.</summary>
    public required SessionLogin Login { get; init; }

    /// <summary>The version of the protocol for answers: 2 or 3.</summary>
    public int Protocol { get; set; } = 2;

    /// <summary>
    /// The database of the last SELECT, also if it was refused. Clients go on after that error, and their commands must
    /// not reach database 0.
    /// </summary>
    public long Database { get; set; }

    /// <summary>The name that the client gave itself.</summary>
    public string Name { get; set; } = "";

    /// <summary>The name of the client's library.</summary>
    public string LibraryName { get; set; } = "";

    /// <summary>The version of the client's library.</summary>
    public string LibraryVersion { get; set; } = "";

    /// <summary>The channels that the client has subscribed to.</summary>
    public SortedSet<string> Channels { get; } = new(StringComparer.Ordinal);

    /// <summary>The transaction of the connection, and the key that it watches.</summary>
    public Transaction Transaction { get; } = new();

    /// <summary>Whether the connection closes after the written answers are sent.</summary>
    public bool IsClosing { get; set; }

    /// <summary>One line about the connection, as in Redis.</summary>
    /// <param name="now">The time in Unix milliseconds.</param>
    public string Describe(long now) => string.Create(
        CultureInfo.InvariantCulture,
        $"id={id} addr={remote} laddr={local} name={Name} age={(now - connected) / 1000} db=0 sub={Channels.Count} ")
        + string.Create(
            CultureInfo.InvariantCulture,
            $"multi={Transaction.QueuedCount} user={Login.Name} lib-name={LibraryName} lib-ver={LibraryVersion} ")
        + string.Create(CultureInfo.InvariantCulture, $"resp={Protocol}");
}
