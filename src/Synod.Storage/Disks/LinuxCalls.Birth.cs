namespace Synod.Storage.Disks;

internal static partial class LinuxCalls
{
    private const uint BirthField = 0x800; // STATX_BTIME

    /// <summary>The Unix time in nanoseconds at which a file was created; null if it is not known.</summary>
    internal static long? BirthOf(string path)
    {
        // The structure begins with the mask of its valid fields. These are the places of stx_btime.
        const int Seconds = 10, Nanoseconds = 11;
        Span<ulong> fields = stackalloc ulong[32];
        try
        {
            return statx(WorkingDirectory, path, 0, BirthField, fields) == 0 && (fields[0] & BirthField) != 0
                ? unchecked(((long)fields[Seconds] * 1_000_000_000) + (uint)fields[Nanoseconds])
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null; // See IsSameFile.
        }
    }
}
