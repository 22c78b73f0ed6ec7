namespace Synod.Storage.Disks;

/// <summary>
/// Spreads the zeros of a new segment over the time in which the journal fills the current one. At full speed they
/// would occupy the disk, and each sync of the journal would wait behind them. See docs/decisions/0027.
/// </summary>
internal static class FillPace
{
    /// <summary>The step while the journal is idle, or while it would overtake the zeros.</summary>
    public const int LargeStepBytes = 1 << 20;

    public const int SmallStepBytes = 256 << 10;

    /// <summary>It must be above 2, because the zeros begin when half of the current segment is left.</summary>
    private const double ZerosPerWrittenByte = 2.5;

    /// <summary>The longest pause. A journal without a write for so long is idle, or needs the segment.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(10);

    /// <summary>The number of zeros to write and sync next; 0 if the caller should pause and ask again.</summary>
    /// <param name="filled">The zeros so far.</param>
    /// <param name="written">The bytes that the journal has written since the first zero.</param>
    /// <param name="sinceWrite">The time since the journal's last write.</param>
    /// <param name="paused">The time since the last step.</param>
    public static int NextStep(long filled, long written, TimeSpan sinceWrite, TimeSpan paused)
    {
        var owed = (written * ZerosPerWrittenByte) - filled;
        return sinceWrite >= PauseMax || owed >= LargeStepBytes ? LargeStepBytes
            : owed >= 0 || paused >= PauseMax ? SmallStepBytes
            : 0;
    }
}
