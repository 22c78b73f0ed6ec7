namespace Synod.Server.Actions;

/// <summary>Exit codes of the client commands.</summary>
internal static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Ok = 0;

    /// <summary>The command failed and changed nothing.</summary>
    public const int Failed = 1;

    /// <summary>The command line was invalid.</summary>
    public const int Usage = 2;

    /// <summary>No server confirmed or refused the change, so it may have been made.</summary>
    public const int Unknown = 3;
}
