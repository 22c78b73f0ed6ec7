using System.Net.Security;

namespace Synod.Objects.Client;

/// <summary>The settings of an <see cref="ObjectStore{TRoot}"/>.</summary>
public sealed record ObjectStoreOptions
{
    /// <summary>
    /// How long an operation waits for servers, for example while a new leader is elected. If a server is silent for a
    /// third of this time, the store continues with another one.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a transaction runs before a <see cref="ConflictException"/> is thrown.</summary>
    public int AttemptsMax { get; init; } = 20;

    /// <summary>
    /// Whether a transaction sees everything that was committed through other servers before it. This costs a message
    /// between the servers. Otherwise a transaction can miss the last milliseconds, but never what this store has
    /// committed.
    /// </summary>
    public bool ReadsNewest { get; init; }

    /// <summary>The memory for objects that were read before, in bytes.</summary>
    public long CacheBytesMax { get; init; } = 64L << 20;

    /// <summary>
    /// Creates new settings of TLS for each connection; null for no TLS. The certificate of the client names its user.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }
}

/// <summary>What a transaction is protected against.</summary>
public enum Isolation
{
    /// <summary>
    /// All reads see one state. The transaction fails if another one has changed an object that it changes.
    /// </summary>
    Snapshot,

    /// <summary>
    /// The transaction also fails if another one has changed an object that it has read. The result is as if all such
    /// transactions had run one after the other.
    /// </summary>
    Serializable,
}
