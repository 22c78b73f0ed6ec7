namespace Synod.Hosting.Load;

/// <summary>The answer of <c>/usage/load</c>.</summary>
/// <param name="Seconds">How far it looks back.</param>
/// <param name="IsOwnPart">Whether the caller is not root, so that only its own requests are counted.</param>
/// <param name="Rows">Most requests first.</param>
/// <param name="Members">The members whose requests were counted.</param>
/// <param name="Missing">A sentence for each other member.</param>
internal sealed record LoadReport(
    int Seconds, bool IsOwnPart, IReadOnlyList<LoadRow> Rows, IReadOnlyList<string> Members,
    IReadOnlyList<string> Missing);

/// <summary>The user is empty for clients without a login, and null for all users beyond a limit.</summary>
internal sealed record LoadRow(string? User, string Protocol, long Requests, long ReceivedBytes, long SentBytes);
