namespace Synod.Hosting.Security;

/// <summary>The settings of logins on one node.</summary>
internal sealed record AuthenticationOptions
{
    /// <summary>The lowest <see cref="BcryptCost"/>.</summary>
    public const int BcryptCostMin = 4;

    /// <summary>The highest <see cref="BcryptCost"/>. One hash then takes about a minute.</summary>
    public const int BcryptCostMax = 20;

    /// <summary>The cost of new password hashes. Each step doubles the time.</summary>
    public int BcryptCost { get; init; } = 10;

    /// <summary>The key for JSON Web Tokens, which then replace Synod's own; null for none.</summary>
    public JwtKey? Jwt { get; init; }

    /// <summary>A token expires after this time without use; a JSON Web Token, so long after its login.</summary>
    public TimeSpan TokenTimeToLive { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether the node turns authentication on, and serves no anonymous client before that.</summary>
    internal bool IsRequired { get; init; }

    /// <summary>Whether only an address causes <see cref="IsRequired"/>, which then closes only a new cluster.</summary>
    internal bool FollowsFromAddress { get; init; }

    /// <summary>Whether a trusted certificate is enough for etcd's API while authentication is off.</summary>
    internal bool AdmitsCertificates { get; init; }

    /// <summary>The password with which the node then creates the user root; null for none.</summary>
    internal string? RootPassword { get; init; }
}
