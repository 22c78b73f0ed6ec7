using System.Diagnostics;

namespace Synod.Primitives;

/// <summary>
/// Opens, renames and deletes files that another program may hold for a moment. Virus scanners and indexers open each
/// new file, and Windows refuses these operations meanwhile. On other systems, each is tried once.
/// </summary>
internal static class HeldFiles
{
    public const int WindowsSharingViolation = unchecked((int)0x80070020);

    private const int WindowsAccessDenied = unchecked((int)0x80070005);
    private const int WindowsDirectoryNotEmpty = unchecked((int)0x80070091);
    private const int PauseMilliseconds = 10;

    private static readonly TimeSpan s_waitMax = OperatingSystem.IsWindows() ? TimeSpan.FromSeconds(2) : default;

    /// <summary>Whether Windows has refused a file because another handle does not share it.</summary>
    public static bool IsInUse(Exception e) => e.HResult == WindowsSharingViolation;

    /// <summary>Renames a file. By default it replaces another one.</summary>
    public static void Move(string from, string to, bool overwrite = true) =>
        Retry(() => File.Move(from, to, overwrite));

    public static void Delete(string path) => Retry(() => File.Delete(path));

    public static void Retry(Action operation) => Retry(() =>
    {
        operation();
        return true;
    });

    public static T Retry<T>(Func<T> operation) => Retry(operation, s_waitMax);

    /// <summary>Repeats a refused operation. After the time, the last refusal is thrown.</summary>
    public static T Retry<T>(Func<T> operation, TimeSpan waitMax)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return operation();
            }
            catch (Exception e) when (MayPass(e) && Stopwatch.GetElapsedTime(began) < waitMax)
            {
                Thread.Sleep(PauseMilliseconds); // Windows has no event for the end of another program's handle.
            }
        }
    }

    /// <summary>Windows denies the access to an open target, and a deleted file stays until it is closed.</summary>
    private static bool MayPass(Exception e) =>
        IsInUse(e) || e.HResult is WindowsAccessDenied or WindowsDirectoryNotEmpty;
}
