using System.Collections.Immutable;

namespace Synod.KeyValue.Access;

/// <summary>Applies changes of users and roles. The limits are part of the replicated behaviour.</summary>
internal static class AccessRules
{
    public const int UsersMax = 10_000;
    public const int RolesMax = 10_000;
    public const int GrantsPerRoleMax = 10_000;
    public const int NameCharactersMax = 256;
    public const int FieldBytesMax = 4096;

    private const string Root = AccessState.Root;

    /// <summary>Validates a change without the state.</summary>
    public static StoreError Validate(AccessChange change) => change switch
    {
        { Action: > AccessAction.RevokeKeys } or { Grant.Mode: > AccessMode.ReadWrite } => StoreError.Malformed,
        { User.Length: > NameCharactersMax } or { Role.Length: > NameCharactersMax } or { Secret.Length: > FieldBytesMax }
            or { Grant.Key.Length: > FieldBytesMax } or { Grant.RangeEnd.Length: > FieldBytesMax } =>
            StoreError.RequestTooLarge,
        { Action: AccessAction.AddUser, User: "" } => StoreError.UserNameEmpty,
        { Action: AccessAction.AddRole, Role: "" } => StoreError.RoleNameEmpty,
        { Action: AccessAction.GrantKeys, Grant.Interval: { IsEmpty: true } or { IsPoint: true, Key.IsEmpty: true } } =>
            StoreError.InvalidAccessChange,
        _ => StoreError.None,
    };

    /// <summary>Replaces the state with the next one, unless the result is an error.</summary>
    public static StoreError Apply(ref AccessState state, AccessChange change)
    {
        var user = state.Users.GetValueOrDefault(change.Action == AccessAction.Enable ? Root : change.User);
        var role = state.Roles.GetValueOrDefault(change.Role);
        var error = Validate(change);
        error = error == StoreError.None ? Refusal(state, change, user, role) : error;
        if (error == StoreError.None)
        {
            state = Next(state, change, user!, role!) with { Revision = state.Revision + 1 };
        }
        return error;
    }

    private static StoreError Refusal(
        AccessState state, AccessChange change, User? user, ImmutableSortedSet<KeyGrant>? role) => change.Action switch
        {
            _ when state.IsEnabled && LocksRootOut(change) => StoreError.InvalidAccessChange,
            AccessAction.Enable when user is null => StoreError.RootUserMissing,
            AccessAction.Enable when !user.Roles.Contains(Root) => StoreError.RootRoleMissing,
            AccessAction.AddUser when user is not null => StoreError.UserExists,
            AccessAction.AddUser when state.Users.Count >= UsersMax => StoreError.AccessTableFull,
            AccessAction.DeleteUser or AccessAction.ChangePassword or AccessAction.GrantRole or AccessAction.RevokeRole
                when user is null => StoreError.UserNotFound,
            AccessAction.GrantRole when role is null && change.Role != Root => StoreError.RoleNotFound,
            AccessAction.RevokeRole when !user!.Roles.Contains(change.Role) => StoreError.RoleNotGranted,
            AccessAction.AddRole when role is not null => StoreError.RoleExists,
            AccessAction.AddRole when state.Roles.Count >= RolesMax => StoreError.AccessTableFull,
            AccessAction.DeleteRole or AccessAction.GrantKeys or AccessAction.RevokeKeys
                when role is null => StoreError.RoleNotFound,
            AccessAction.GrantKeys when role!.Count >= GrantsPerRoleMax => StoreError.AccessTableFull,
            AccessAction.RevokeKeys when !role!.Contains(change.Grant) => StoreError.KeysNotGranted,
            _ => StoreError.None,
        };

    private static bool LocksRootOut(AccessChange change) => change
        is { Action: AccessAction.DeleteUser, User: Root }
        or { Action: AccessAction.DeleteRole, Role: Root }
        or { Action: AccessAction.RevokeRole, User: Root, Role: Root };

    private static AccessState Next(AccessState state, AccessChange change, User user, ImmutableSortedSet<KeyGrant> role)
    {
        return change.Action switch
        {
            AccessAction.Enable when !state.IsEnabled => state with { IsEnabled = true, TokenKey = default },
            AccessAction.Disable => state with { IsEnabled = false },
            AccessAction.SetTokenKey when state.TokenKey.IsEmpty => state with { TokenKey = change.Secret },
            AccessAction.AddUser => WithUser(change.Secret, ImmutableSortedSet.Create<string>(StringComparer.Ordinal)),
            AccessAction.DeleteUser => state with { Users = state.Users.Remove(change.User) },
            AccessAction.ChangePassword => WithUser(change.Secret, user.Roles),
            AccessAction.GrantRole => WithUser(user.PasswordHash, user.Roles.Add(change.Role)),
            AccessAction.RevokeRole => WithUser(user.PasswordHash, user.Roles.Remove(change.Role)),
            AccessAction.AddRole => WithRole(state, change.Role, ImmutableSortedSet.Create<KeyGrant>(KeyGrant.ByInterval)),
            AccessAction.DeleteRole => WithRole(state, change.Role, null),
            AccessAction.GrantKeys => WithRole(state, change.Role, role.Remove(change.Grant).Add(change.Grant)),
            AccessAction.RevokeKeys => WithRole(state, change.Role, role.Remove(change.Grant)),
            _ => state,
        };

        AccessState WithUser(ReadOnlyMemory<byte> hash, ImmutableSortedSet<string> roles) =>
            state with { Users = state.Users.SetItem(change.User, new User(hash, roles, state)) };
    }

    /// <summary>Replaces a role, or deletes it if the grants are null, and updates the rights of its users.</summary>
    private static AccessState WithRole(AccessState state, string role, ImmutableSortedSet<KeyGrant>? grants)
    {
        state = state with { Roles = grants is null ? state.Roles.Remove(role) : state.Roles.SetItem(role, grants) };
        var users = state.Users.ToBuilder();
        foreach (var (name, user) in state.Users.Where(user => user.Value.Roles.Contains(role)))
        {
            users[name] = new User(user.PasswordHash, grants is null ? user.Roles.Remove(role) : user.Roles, state);
        }
        return state with { Users = users.ToImmutable() };
    }
}
