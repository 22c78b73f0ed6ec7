namespace Synod.Contracts;

/// <summary>
/// The feature levels of the handshake. A level says which packets a process understands. An older process would refuse
/// a peer that sends it newer ones.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LinkLevel
{
    /// <summary>The registers understand conditional Accepts.</summary>
    public const uint ConditionalAccepts = 2;

    /// <summary>The registers answer questions for the age of a time to live.</summary>
    public const uint Ages = 3;

    /// <summary>The members report their stores to each other.</summary>
    public const uint Stores = 4;

    /// <summary>Each lane begins with a report of how far the journals of both members have come.</summary>
    public const uint Progress = 5;

    /// <summary>The registers answer questions for the digests of their keys.</summary>
    public const uint Digests = 6;

    /// <summary>The members relay messages of clients, and run the scripts of Redis clients with libraries.</summary>
    public const uint Relay = 7;

    /// <summary>Only the commands of locks change a lock's expiry, and scripts convert as in Redis.</summary>
    public const uint LockExpiry = 8;

    /// <summary>The members send each other the values that are damaged on their disks.</summary>
    public const uint Values = LockExpiry;

    /// <summary>The members confirm what they receive, and an Accept can name a known value by its ballot.</summary>
    public const uint Flow = LockExpiry;

    /// <summary>The members report their shares of the chunks.</summary>
    public const uint Placement = LockExpiry;

    /// <summary>The report of a member has its clock, and the facts that <c>synod check</c> needs.</summary>
    public const uint Facts = 9;

    /// <summary>The level of this version of Synod.</summary>
    public const uint Own = Facts;
}
