namespace Synod.Engine.Requests;

/// <summary>The client behind a request, as the API has authenticated it.</summary>
/// <param name="Name">The name of the user; empty for an anonymous client.</param>
internal sealed record Caller(string Name)
{
    /// <summary>A client that did not authenticate.</summary>
    public static Caller Anonymous { get; } = new("");

    /// <summary>
    /// Identifies the password that the client has shown, so that a change of the password ends its access. It is 0 if
    /// the client was identified without a password.
    /// </summary>
    public ulong PasswordStamp { get; init; }

    /// <summary>Whether the client did not authenticate.</summary>
    public bool IsAnonymous => Name.Length == 0;
}
