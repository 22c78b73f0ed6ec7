using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Access;

/// <summary>The kind of an <see cref="AccessChange"/>. The numbers are on disk.</summary>
internal enum AccessAction : byte
{
    /// <summary>Turns authentication on. Earlier tokens become invalid.</summary>
    Enable = 0,

    /// <summary>Turns authentication off.</summary>
    Disable = 1,

    /// <summary>Sets the key that signs tokens, unless there is one.</summary>
    SetTokenKey = 2,

    /// <summary>Adds a user with the hash of a password.</summary>
    AddUser = 3,

    /// <summary>Deletes a user.</summary>
    DeleteUser = 4,

    /// <summary>Replaces the hash of a user's password.</summary>
    ChangePassword = 5,

    /// <summary>Gives a role to a user.</summary>
    GrantRole = 6,

    /// <summary>Takes a role from a user.</summary>
    RevokeRole = 7,

    /// <summary>Adds a role.</summary>
    AddRole = 8,

    /// <summary>Deletes a role and takes it from all users.</summary>
    DeleteRole = 9,

    /// <summary>Sets the permission of a role for an interval.</summary>
    GrantKeys = 10,

    /// <summary>Removes the permission of a role for an interval.</summary>
    RevokeKeys = 11,

    /// <summary>Opens the gate of data format 9. Only a leader proposes it, and no API creates it.</summary>
    OpenGate = 12,

    /// <summary>Sets the <see cref="Access.User.FormerKey"/> of a user. Only snapshots have it.</summary>
    KeepFormerKey = 13,
}

/// <summary>One change of users or roles. Properties that the action does not need are empty.</summary>
internal sealed class AccessChange(AccessAction action)
{
    /// <summary>What is changed.</summary>
    public AccessAction Action { get; } = action;

    /// <summary>The name of the user.</summary>
    public string User { get; init; } = "";

    /// <summary>The name of the role.</summary>
    public string Role { get; init; } = "";

    /// <summary>The hash of a password, or the key for tokens. A password itself never enters the log.</summary>
    public ReadOnlyMemory<byte> Secret { get; init; }

    /// <summary>The permission.</summary>
    public KeyGrant Grant { get; init; }

    /// <summary>The command that makes this change.</summary>
    public byte[] ToCommand() => CommandWriter.Create(writer => writer.Access(this));
}
