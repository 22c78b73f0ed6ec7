namespace Synod.Api.Etcd.Tests;

/// <summary>The time limits of tests. A passing test never reaches them.</summary>
public static class Deadlines
{
    /// <summary>The limit for one call or message.</summary>
    public static readonly TimeSpan Call = TimeSpan.FromSeconds(60);

    /// <summary>The limit for the whole run of a client process.</summary>
    public static readonly TimeSpan Process = TimeSpan.FromSeconds(120);
}
