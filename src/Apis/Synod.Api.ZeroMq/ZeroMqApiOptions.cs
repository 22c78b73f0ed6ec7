using Synod.Hosting.Serving;

namespace Synod.Api.ZeroMq;

/// <summary>Addresses and limits of a <see cref="ZeroMqApi"/>.</summary>
internal sealed record ZeroMqApiOptions
{
    /// <summary>
    /// Where to listen: <c>tcp://host:port</c>, where the host is an IP address or <c>localhost</c>, or
    /// <c>unix://</c> and the path of a socket file, which clients write as <c>ipc://</c>. Port 0 selects a free one.
    /// </summary>
    public IReadOnlyList<string> ListenUrls { get; init; } = ["tcp://127.0.0.1:5555"];

    /// <summary>The longest request, in bytes. A longer one is discarded while it arrives, and answered.</summary>
    public int RequestBytesMax { get; init; } = 1536 * 1024;

    /// <summary>The most frames of a request. It allows a transaction with the most operations.</summary>
    public int RequestFramesMax { get; init; } = 1024;

    /// <summary>
    /// Requests that are arriving or in progress may use this many bytes on all connections together. Above it, only
    /// small requests are accepted.
    /// </summary>
    public long ReceivedBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>A connection with this many requests in progress is not read until one of them ends.</summary>
    public int RequestsPerConnectionMax { get; init; } = 256;

    /// <summary>The most keys of one page of a list.</summary>
    public int PageKeysMax { get; init; } = 1000;

    /// <summary>A page of a list ends before the key that would exceed this number of bytes.</summary>
    public int PageBytesMax { get; init; } = 256 * 1024;

    /// <summary>The most bytes of answers or updates that wait for one client to read them.</summary>
    public int UnsentBytesPerConnectionMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>The most bytes of answers and updates that wait for all clients together.</summary>
    public long UnsentBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>A client that reads nothing for this time, although bytes wait for it, is disconnected.</summary>
    public TimeSpan StallMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The most subscriptions of one connection.</summary>
    public int SubscriptionsPerConnectionMax { get; init; } = 1000;

    /// <summary>The most memory for the subscriptions of all clients together, in bytes.</summary>
    public long SubscribedBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>The time between the heartbeats of a subscription.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The longest time that a request waits for other clients, for example for a lock. The client then asks again. It
    /// is short, so that a client can take a server for dead after a second.
    /// </summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The context of a hosted node; null for one with only the users of the store.</summary>
    internal ClientContext? Clients { get; init; }
}
