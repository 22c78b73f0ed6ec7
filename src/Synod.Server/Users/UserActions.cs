using System.Text.Json.Nodes;
using Synod.Client.Etcd;
using Synod.KeyValue.Access;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Users;

/// <summary>What a command gives to a user, or takes from it.</summary>
internal sealed record UserRights(List<Permission> Permissions, string[] Buckets, string[] Roles);

/// <summary>The commands <c>synod user</c>. A repeated command completes an interrupted one.</summary>
/// <param name="calls">The cluster.</param>
/// <param name="report">Receives the results.</param>
/// <param name="folder">Issues certificates; null without the operator's profile.</param>
internal sealed class UserActions(ClusterCalls calls, AccessReport report, ClusterFolder? folder)
{
    public const string BackupRole = AccessState.BackupRole;

    private readonly AccessClient _access = new(calls);

    /// <summary>Without a password, a new user gets a random one.</summary>
    public async Task AddAsync(string name, UserRights rights, string? password)
    {
        await RefusePasswordInAsync(name).ConfigureAwait(false);
        using var turn = await LockAsync().ConfigureAwait(false);
        // In this order, a role without its user cannot be that of a concurrent command.
        var known = await _access.RolesAsync().ConfigureAwait(false);
        var exists = (await _access.UsersAsync().ConfigureAwait(false)).Contains(name);
        folder?.CheckUser(name, isNew: !exists);
        if (rights.Roles.Except([.. known, AccessState.Root, BackupRole]).FirstOrDefault() is { } unknown)
        {
            throw new UserErrorException(
                $"there is no role {unknown}; create it with synod role add", SynodCommandLine.ExitCodeFailure);
        }
        var buckets = rights.Buckets;
        if (!await _access.IsEnabledAsync().ConfigureAwait(false))
        {
            report.Note("authentication is off, so every client may do everything until synod auth enable");
        }
        foreach (var bucket in buckets)
        {
            await calls.AdministerS3Async("buckets/create", ("name", bucket)).ConfigureAwait(false);
        }
        if (!exists && known.Contains(OwnRoleOf(name)))
        {
            // Another tool has deleted an earlier user with this name, and left its permissions.
            await _access.RemoveRoleAsync(OwnRoleOf(name)).ConfigureAwait(false);
        }
        var facts = new JsonObject { ["user"] = name, ["changed"] = true };
        var isNew = false;
        if (!exists)
        {
            isNew = await SendPasswordAsync(facts, password, chosen => _access.AddUserAsync(name, chosen))
                .ConfigureAwait(false);
        }
        if (!isNew)
        {
            facts.Remove("password");
            report.Note($"{name} exists, and keeps its password; synod user password sets a new one");
        }
        try
        {
            var isGranted = await GrantAsync(name, rights).ConfigureAwait(false);
            facts["changed"] = isNew || isGranted;
            if (buckets.Length > 0)
            {
                await AddAccessKeyAsync(name, facts).ConfigureAwait(false);
            }
            if (folder is not null)
            {
                var isIssued = folder.AddUser(name);
                facts["changed"] = isIssued || (bool)facts["changed"]!;
                facts["profile"] = folder.FolderOfUser(name);
            }
            await DescribeAsync(name, facts).ConfigureAwait(false);
            foreach (var (client, line) in ConnectionLines.Of(name, buckets, folder, calls.Endpoints))
            {
                facts[client] = line;
            }
        }
        finally
        {
            report.Print(facts); // Also after a failure, because no later command can show the secrets.
        }
    }

    public async Task RevokeAsync(string name, UserRights rights)
    {
        await RefusePasswordInAsync(name).ConfigureAwait(false);
        var isChanged = await _access.RevokeRolesAsync(name, rights.Roles).ConfigureAwait(false);
        isChanged |= await _access.RevokePermissionsAsync(OwnRoleOf(name), rights.Permissions).ConfigureAwait(false);
        var facts = new JsonObject { ["user"] = name, ["changed"] = isChanged };
        await DescribeAsync(name, facts).ConfigureAwait(false);
        report.Print(facts);
    }

    public async Task SetPasswordAsync(string name, string? password)
    {
        await RefusePasswordInAsync(name).ConfigureAwait(false);
        var facts = new JsonObject { ["user"] = name };
        await SendPasswordAsync(facts, password, chosen => _access.SetPasswordAsync(name, chosen))
            .ConfigureAwait(false);
        report.Print(facts);
        report.Note($"the logins and S3 access keys of {name} have ended; its certificates stay valid");
    }

    public async Task RemoveAsync(string name)
    {
        await RefusePasswordInAsync(name).ConfigureAwait(false);
        using var turn = await LockAsync().ConfigureAwait(false);
        // The role goes first. Otherwise a later user with this name could inherit it after an interruption.
        var isChanged = await _access.RemoveRoleAsync(OwnRoleOf(name)).ConfigureAwait(false);
        isChanged |= await _access.RemoveUserAsync(name).ConfigureAwait(false);
        report.Print(new JsonObject { ["user"] = name, ["changed"] = isChanged });
        var hadCertificate = folder?.Forget(name, isMember: false);
        if (hadCertificate == true)
        {
            report.Note($"its certificate would fit a later user with this name, so run: synod certs revoke {name} "
                + folder!.ProfileFlag);
        }
    }

    public async Task ListAsync()
    {
        foreach (var name in await _access.UsersAsync().ConfigureAwait(false))
        {
            var facts = new JsonObject { ["user"] = name };
            await DescribeAsync(name, facts).ConfigureAwait(false);
            report.Print(facts);
        }
    }

    /// <summary>The prefix keeps a user named like a role from getting that role.</summary>
    private static string OwnRoleOf(string user) => $"user:{user}";

    /// <summary>etcdctl takes NAME:PASSWORD. As a name, the password would be in lists and in the audit log.</summary>
    private async Task RefusePasswordInAsync(string name)
    {
        if (name.Contains(':', StringComparison.Ordinal)
            && !(await _access.UsersAsync().ConfigureAwait(false)).Contains(name))
        {
            throw new UserErrorException(
                ["the name has a colon, as in NAME:PASSWORD; give only the name, and a password with --password-file"]);
        }
    }

    private async Task<IDisposable?> LockAsync()
    {
        if (folder is null)
        {
            return null;
        }
        return await folder.LockAsync().ConfigureAwait(false);
    }

    /// <summary>Sends the given password, or a random one that it adds to the facts.</summary>
    private async Task<bool> SendPasswordAsync(JsonObject facts, string? password, Func<string, Task<bool>> send)
    {
        var chosen = password ?? Passwords.Create();
        if (password is null)
        {
            facts["password"] = chosen;
        }
        try
        {
            return await send(chosen).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or EtcdException { Outcome: RequestOutcome.Unknown })
        {
            report.Print(facts); // Otherwise the user could be left with a password that was never shown.
            throw;
        }
    }

    private async Task<bool> GrantAsync(string name, UserRights rights)
    {
        var roles = rights.Roles.ToList();
        var isChanged = false;
        if (name == AccessState.Root)
        {
            roles.Add(AccessState.Root);
        }
        if (roles.Contains(BackupRole))
        {
            await _access.AddRoleAsync(BackupRole, []).ConfigureAwait(false);
        }
        if (rights.Permissions.Count > 0)
        {
            isChanged = await _access.AddRoleAsync(OwnRoleOf(name), rights.Permissions).ConfigureAwait(false);
            roles.Add(OwnRoleOf(name));
        }
        isChanged |= await _access.GrantRolesAsync(name, roles).ConfigureAwait(false);
        return isChanged;
    }

    /// <summary>Creates a key unless the user has a valid one.</summary>
    private async Task AddAccessKeyAsync(string name, JsonObject facts)
    {
        var keys = await calls.AdministerS3Async("access-keys/list", ("user", name)).ConfigureAwait(false);
        if (keys.Split('\n').Any(static line => line.Split('\t') is [_, _, "valid", ..]))
        {
            report.Note($"{name} keeps its access key; synod access-key create --for {name} prints a further one");
            return;
        }
        var created = await calls.AdministerS3Async("access-keys/create", ("user", name)).ConfigureAwait(false);
        facts["changed"] = true;
        foreach (var line in created.Split('\n'))
        {
            if (line.Split('=', 2) is [var key, var value])
            {
                facts[key] = value;
            }
        }
    }

    private async Task DescribeAsync(string name, JsonObject facts)
    {
        var roles = await _access.RolesOfAsync(name).ConfigureAwait(false);
        List<string> permissions = roles.Contains(AccessState.Root) ? ["everything"] : [];
        var grants = roles.ToDictionary(static role => role, static _ => Enumerable.Empty<KeyGrant>());
        foreach (var role in roles.Except([AccessState.Root]))
        {
            var granted = await _access.PermissionsOfAsync(role).ConfigureAwait(false);
            permissions.AddRange(granted.Select(GrantOptions.Describe));
            grants[role] = granted.Select(AccessClient.GrantOf);
        }
        foreach (var right in EndingRight.Of(name, grants))
        {
            report.Note($"{right.Problem}. {right.Remedy}");
        }
        facts["roles"] = AccessReport.ListOf(roles);
        facts["permissions"] = AccessReport.ListOf(permissions.Distinct());
    }
}
