using System.Globalization;
using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Node.Cluster;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Stores;
using Synod.Storage.Disks;

namespace Synod.Node.Backup;

/// <summary>
/// Gives a restored directory its <see cref="Epoch"/>, before its stores open for the first time. All founders need the
/// same one, so the first of them takes it from its clock, and the others ask. Each step can be repeated after a crash.
/// </summary>
internal sealed class EpochStart
{
    /// <summary>It is empty after the restore. It then gets the floor, and at last <see cref="WrittenMark"/>.</summary>
    public const string FileName = "epoch";

    private const string WrittenMark = " written";

    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A shorter wait is normal, and is not logged.</summary>
    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarnEvery = TimeSpan.FromSeconds(30);

    private readonly NodeSetup _setup;
    private readonly NodeDirectory _directory;
    private readonly IFileSystem _files;
    private string? _text;

    public EpochStart(NodeSetup setup, NodeDirectory directory)
    {
        (_setup, _directory, _files) = (setup, directory, setup.Machine.Files);
        var bytes = _files.IsInMemory ? null : _files.ReadAll(Path.Combine(directory.Files.Path, FileName));
        _text = bytes is null ? null : Encoding.ASCII.GetString(bytes);
    }

    /// <summary>An answer begins with the question. Other nodes answer it like any unknown inquiry.</summary>
    private static ReadOnlySpan<byte> Question => "epoch?"u8;

    private Epoch? Chosen => Parse(_text?.Split(' ')[0]);

    /// <summary>Does nothing unless the directory still waits for its epoch.</summary>
    /// <exception cref="NodeStartException">The cluster runs already.</exception>
    public async Task RunAsync(ClusterInquiry inquiry, CancellationToken cancellation)
    {
        var root = _directory.Files.Path;
        if (_text is null || !NewDirectory.IsUnfinished(_files, root))
        {
            return;
        }
        var epoch = Chosen ?? await AgreeAsync(inquiry, cancellation);
        if (!_text.EndsWith(WrittenMark, StringComparison.Ordinal))
        {
            var floor = epoch.Floor.ToString(CultureInfo.InvariantCulture);
            Save(floor);
            foreach (var kind in StoreKinds.All)
            {
                kind.BeginEpoch(epoch, _setup, _directory);
            }
            Save(floor + WrittenMark);
        }
        foreach (var log in StoreKinds.OwnDirectories(_files, root).Append(root))
        {
            RestoredSnapshot.DeleteIfMoved(_files, log);
        }
        NewDirectory.Finish(_files, root);
    }

    /// <summary>Returns null for other inquiries. After the founding, the epoch is too old for any asker.</summary>
    public byte[]? Answer(byte[] inquiry) =>
        Question.SequenceEqual(inquiry) && !_directory.Record.Active && Chosen is { } epoch
            ? [.. Question, .. Encoding.ASCII.GetBytes(epoch.Floor.ToString(CultureInfo.InvariantCulture))]
            : null;

    private static Epoch? Parse(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var floor) && floor <= Epoch.FloorMax
            ? new Epoch(floor)
            : null;

    private static Epoch? EpochIn(InquiryAnswer answer) => answer.Bytes.Span.StartsWith(Question)
        ? Parse(Encoding.ASCII.GetString(answer.Bytes.Span[Question.Length..]))
        : null;

    /// <summary>The first founder asks too, because it can have been restored again while the others ran.</summary>
    private async Task<Epoch> AgreeAsync(ClusterInquiry inquiry, CancellationToken cancellation)
    {
        var (machine, first) = (_setup.Machine, _setup.Settings.InitialCluster[0].Name);
        for (var warnAt = machine.Now + QuietFor; ; await machine.DelayAsync(AskEvery, cancellation))
        {
            var answers = await Task.WhenAll(
                inquiry.InitialPeers.Select(peer => inquiry.AskAsync(peer, Question.ToArray(), cancellation)));
            cancellation.ThrowIfCancellationRequested();
            if (Array.Find(answers, each => each.Report?.List.ClusterId == _directory.Record.ClusterId) is { } running)
            {
                throw new NodeStartException(JoinRules.UnknownDirectoryText(running.From.Name));
            }
            if (answers.Select(EpochIn).FirstOrDefault(static epoch => epoch is not null) is { } chosen)
            {
                return chosen;
            }
            if (first == _setup.Settings.Name)
            {
                return Epoch.At(machine.Time.GetUtcNow());
            }
            if (machine.Now >= warnAt)
            {
                warnAt = machine.Now + WarnEvery;
                _setup.Log.WaitingForCluster(
                    $"the first start after a restore needs {first}, which chooses the new revisions. Restore it from "
                    + "the same file with the same flags, and start it");
            }
        }
    }

    private void Save(string text)
    {
        new OfflineFiles(_setup.Machine).Write(_directory.Files, FileName, Encoding.ASCII.GetBytes(text));
        _text = text;
    }
}
