using Synod.Hosting.Limits;

namespace Synod.Hosting.Channels;

/// <summary>
/// A request whose rest has not arrived. Its bytes are in the memory of its API, unless a <see cref="RequestSpill"/>
/// has taken them out.
/// </summary>
internal interface IOpenRequest
{
    /// <summary>The memory for the requests of all clients.</summary>
    ByteBudget Budget { get; }

    ReadOnlySpan<byte> Received { get; }

    /// <summary>The client has announced at least so many further bytes, and the API needs all to go on.</summary>
    int MissingBytes { get; }

    /// <summary>Whether the API has found no memory for the next bytes. It refuses the request if that stays so.</summary>
    bool LacksMemory { get; }

    /// <summary>Discards the received bytes, and returns their memory.</summary>
    void Release();

    /// <summary>Waits for memory, and takes it. The API then refuses none of these bytes.</summary>
    /// <param name="bytes">Those that were received or missing before the release.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task ReserveAsync(int bytes, CancellationToken cancellation);

    /// <summary>Adds the next bytes after the reservation, beginning with those that were released.</summary>
    void Append(ReadOnlySpan<byte> bytes);
}
