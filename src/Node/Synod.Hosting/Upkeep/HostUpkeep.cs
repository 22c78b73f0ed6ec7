using Synod.Hosting.Audit;
using Synod.Node;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Machines;
using Synod.Storage.Disks;
using Synod.Transport.Tls;

namespace Synod.Hosting.Upkeep;

/// <summary>Starts the backups of a node, and collects its <see cref="UpkeepFacts"/>. Any thread may use it.</summary>
internal sealed class HostUpkeep
{
    /// <summary>Each renewal writes a note on all members.</summary>
    private static readonly TimeSpan RenewUnconfirmedAfter = TimeSpan.FromHours(1);

    private readonly NodeLife _life;
    private readonly NewestBackup _unconfirmed;
    private readonly BackupPlan? _plan;
    private readonly TlsSettings?[] _tls;
    private readonly ScheduledBackups? _scheduled;
    private volatile string _authorityKey = "";

    public HostUpkeep(NodeLife life, BackupPlan? plan, TlsSettings?[] tls, AuditTrail audit, OpenParts parts)
    {
        _life = life;
        _plan = plan;
        _tls = tls;
        Newest = parts.Add(new NewestBackup(life, "last-backup", static facts => facts.LastBackup));
        _unconfirmed = parts.Add(new NewestBackup(life, "unconfirmed-backup", static facts => facts.UnconfirmedBackup));
        if (plan is not null)
        {
            _scheduled = parts.Add(new ScheduledBackups(life, plan, Newest, Turns, new(audit, "node", null, "")));
            _scheduled.Start();
        }
    }

    public NewestBackup Newest { get; }

    public BackupTurns Turns { get; } = new();

    /// <inheritdoc cref="ScheduledBackups.Room"/>
    public IReadOnlyList<LimitUse> BackupRoom => _scheduled?.Room ?? [];

    /// <summary>Does not block.</summary>
    public UpkeepFacts Read()
    {
        var last = Newest.Read();
        return new UpkeepFacts
        {
            LastBackup = last,
            UnconfirmedBackup = _unconfirmed.Read(),
            BackupAgeMax = last is not null && _plan is not null ? _plan.AgeMaxOf(last.Time) : default,
            BackupProblem = _scheduled?.Problem ?? "",
            AuthorityKeyFile = _authorityKey,
        };
    }

    /// <summary>See <see cref="UpkeepFacts.UnconfirmedBackup"/>.</summary>
    public void NoteUnconfirmedBackup()
    {
        var now = _unconfirmed.Now;
        if (_unconfirmed.Read() is not { } known || now?.Time - known.Time > RenewUnconfirmedAfter)
        {
            _unconfirmed.Add([now]);
        }
    }

    /// <summary>A snapshot of the keys can stand for a backup only if the cluster has no other store.</summary>
    public void NoteSnapshot()
    {
        if (_life.Health.State.Stores.Count == 1)
        {
            NoteUnconfirmedBackup();
        }
    }

    /// <summary>Renews the facts that need the disk.</summary>
    public void Sample() => _authorityKey = _tls
        .Select(static tls => Path.ChangeExtension(tls?.AuthorityFile, ".key"))
        .Except(_tls.Select(static tls => tls?.KeyFile)) // A self-signed member needs that key.
        .FirstOrDefault(IsReadable) ?? "";

    private static bool IsReadable(string? path)
    {
        if (!File.Exists(path))
        {
            return false;
        }
        try
        {
            File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete).Dispose();
            return true;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            return false; // The refusal is the answer.
        }
    }
}
