namespace Synod.Server.Locking;

/// <summary>The exit codes of <c>synod lock</c> itself. Those from 124 on follow <c>timeout</c> and shells.</summary>
internal static class LockExit
{
    public const int Busy = 75;
    public const int Lost = 124;
    public const int Failed = 125;
    public const int CannotRun = 126;
    public const int NotFound = 127;

    public static int OfSignal(int signal) => 128 + signal;
}
