namespace Synod.Server.Actions;

/// <summary>Adds the remedy to errors whose text is etcd's.</summary>
internal static class FailureText
{
    public const string NeedsUser = "this cluster has users: pass --user NAME:PASSWORD (or set SYNOD_USER), "
        + "or a user's certificate with --cert and --key";

    public static string Of(Exception failure) =>
        failure.Message.Contains("user name is empty", StringComparison.Ordinal)
            ? $"{failure.Message}; {NeedsUser}"
            : failure.Message;
}
