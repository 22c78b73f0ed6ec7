namespace Synod.Api.Redis.Connections;

/// <summary>
/// How calls run again that have shared a request or a start. They do so only if they have certainly changed nothing,
/// and then with fewer others. So each command at last runs alone, and a failure is its own.
/// </summary>
internal enum Retry
{
    /// <summary>The calls have their answers.</summary>
    None,

    /// <summary>They need a larger share of the work, or of the memory for answers.</summary>
    InSmallerGroups,

    /// <summary>Their transaction has not committed, and the reason may concern only one of its commands.</summary>
    WithoutTransaction,

    /// <summary>As one change of their key, they exceed a limit that each of them may respect.</summary>
    OneByOne,
}

/// <summary>Calls that share one request to the registers.</summary>
internal interface ICallGroup
{
    List<IKeyCall> Calls { get; }

    /// <summary>It is known when the request has ended.</summary>
    Retry Retry { get; }
}
