using Microsoft.AspNetCore.Http;
using Synod.Contracts;

namespace Synod.Hosting;

/// <summary>
/// What the console shows of a store that not every program contains. The API of the store supplies it, so that the
/// console needs no reference to the store.
/// </summary>
internal interface IStoreView
{
    /// <summary>The name of its page, which is served at <c>/console/PAGE</c>.</summary>
    string Page { get; }

    /// <summary>Whether the page shows the group that has this state.</summary>
    bool Shows(IStateMachine state);

    /// <summary>The size of a shown state; null if it has no counter, so that the console must estimate it.</summary>
    long? BytesOf(IStateMachine state);

    /// <summary>Reads the page for a caller that is root, or for any caller while there are no users.</summary>
    Task<StorePage> ReadAsync(HostedNode node, IQueryCollection query);
}

/// <summary>The answer of an <see cref="IStoreView"/>.</summary>
internal abstract record StorePage
{
    public sealed record Content(string Json) : StorePage;

    public sealed record Error(int Status, string Message) : StorePage;
}
