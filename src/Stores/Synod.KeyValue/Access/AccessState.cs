using System.Collections.Immutable;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.KeyValue.Access;

/// <summary>A user.</summary>
internal sealed class User
{
    private readonly Lazy<Rights> _rights;

    internal User(ReadOnlyMemory<byte> passwordHash, ImmutableSortedSet<string> roles, AccessState state)
    {
        PasswordHash = passwordHash;
        PasswordStamp = Fnv1a.Of(passwordHash.Span, Fnv1a.Start) | 1;
        Roles = roles;
        var grants = roles.Where(state.Roles.ContainsKey).Select(role => state.Roles[role]).ToArray();
        _rights = roles.Contains(AccessState.Root)
            ? new(Rights.OfRoot)
            : Merge(grants, roles.Contains(AccessState.BackupRole));
    }

    /// <summary>The bcrypt hash of the password; empty for a user that only a certificate can name.</summary>
    public ReadOnlyMemory<byte> PasswordHash { get; }

    /// <summary>See <see cref="Caller.PasswordStamp"/>. Each hash has a random salt, so each has another stamp.</summary>
    public ulong PasswordStamp { get; }

    /// <summary>The names of the user's roles.</summary>
    public ImmutableSortedSet<string> Roles { get; }

    /// <summary>
    /// The <see cref="AccessState.TokenKey"/> from before the gate, until the user gets a new password; otherwise
    /// empty. Backups of 0.5.0 have that key, so it only verifies the S3 secrets that it has made.
    /// </summary>
    public ReadOnlyMemory<byte> FormerKey { get; internal init; }

    internal Rights Rights => _rights.Value;

    /// <summary>Merges at the first use, so that the change of a role with many users is short.</summary>
    private static Lazy<Rights> Merge(ImmutableSortedSet<KeyGrant>[] grants, bool mayBackUp) =>
        new(() => new Rights([.. grants.SelectMany(static role => role)]) { MayBackUp = mayBackUp });
}

/// <summary>
/// The users and roles of a cluster at one position of the log. An object never changes, so any thread can use it.
/// </summary>
internal sealed record AccessState
{
    /// <summary>The role that allows everything, and the user that has it whenever authentication is on.</summary>
    public const string Root = "root";

    /// <summary>The role that allows backups. Without the prefix, an existing role could gain that right.</summary>
    public const string BackupRole = "synod:backup";

    private AccessState()
    {
    }

    /// <summary>The state of a new cluster.</summary>
    public static AccessState Initial { get; } = new();

    /// <summary>Whether callers must be users.</summary>
    public bool IsEnabled { get; internal init; }

    /// <summary>Whether the gate of data format 9 has opened. Only then can a permission name its store.</summary>
    public bool IsBehindGate { get; internal init; }

    /// <summary>Grows with each change of users or roles.</summary>
    public ulong Revision { get; internal init; } = 1;

    /// <summary>
    /// The secret that signs tokens and derives S3 secrets. It is empty until the first login after authentication is
    /// enabled, after the gate has opened, or after a restore.
    /// </summary>
    public ReadOnlyMemory<byte> TokenKey { get; internal init; }

    /// <summary>The users by name.</summary>
    public ImmutableSortedDictionary<string, User> Users { get; internal init; } =
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal);

    /// <summary>The permissions of the roles by name.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedSet<KeyGrant>> Roles { get; internal init; } =
        ImmutableSortedDictionary.Create<string, ImmutableSortedSet<KeyGrant>>(StringComparer.Ordinal);

    /// <summary>Whether this stands in for users that a node awaits; see <see cref="RequiredUsers"/>.</summary>
    internal bool IsProvisional { get; init; }

    /// <summary>What a caller may do.</summary>
    public Rights RightsOf(Caller caller)
    {
        if (!IsEnabled)
        {
            return Rights.OfRoot;
        }
        if (IsProvisional && caller is not { Name: Root, PasswordStamp: 0 })
        {
            return Rights.OfEarlyCaller;
        }
        if (caller.IsAnonymous)
        {
            return Rights.OfAnonymous;
        }
        Users.TryGetValue(caller.Name, out var user);
        return caller.PasswordStamp != 0 && caller.PasswordStamp != user?.PasswordStamp
            ? Rights.OfOldPassword
            : user?.Rights ?? Rights.OfUnknownName;
    }

    /// <summary>Changes that lead from the initial state to this one, except for the revision.</summary>
    /// <param name="withSecrets">Whether they include the keys that sign. A backup must not.</param>
    internal IEnumerable<AccessChange> ToChanges(bool withSecrets = true)
    {
        if (IsBehindGate)
        {
            yield return new(AccessAction.OpenGate);
        }
        foreach (var (role, grants) in Roles)
        {
            yield return new(AccessAction.AddRole) { Role = role };
            foreach (var grant in grants)
            {
                yield return new(AccessAction.GrantKeys) { Role = role, Grant = grant };
            }
        }
        foreach (var (name, user) in Users)
        {
            yield return new(AccessAction.AddUser) { User = name, Secret = user.PasswordHash };
            foreach (var role in user.Roles)
            {
                yield return new(AccessAction.GrantRole) { User = name, Role = role };
            }
        }
        yield return new(IsEnabled ? AccessAction.Enable : AccessAction.Disable);
        if (!withSecrets)
        {
            yield break;
        }
        yield return new(AccessAction.SetTokenKey) { Secret = TokenKey };
        foreach (var (name, user) in Users.Where(static user => !user.Value.FormerKey.IsEmpty))
        {
            yield return new(AccessAction.KeepFormerKey) { User = name, Secret = user.FormerKey };
        }
    }
}
