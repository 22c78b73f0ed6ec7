using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Discovery;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Discovery;

/// <summary>The locked data directory of an instance, before its node starts.</summary>
internal sealed class InstanceDirectory : IDisposable
{
    /// <summary>
    /// The greeting of a founder. It stands for the settings, which the first member list does not store.
    /// </summary>
    private const string FoundersName = "founders";

    private readonly Machine _machine;
    private readonly ILogger _log;
    private readonly IDataFiles _files;
    private readonly DirectoryRecord? _record;
    private readonly MemberList? _list;
    private readonly bool _isDamaged;

    /// <exception cref="DirectoryRefusedException">The directory is in use, or has an unknown format.</exception>
    public InstanceDirectory(NodeSetup setup, bool isDamaged)
    {
        (_machine, _log, _isDamaged) = (setup.Machine, setup.Log, isDamaged);
        _files = _machine.Files.Lock(setup.Settings.DataDirectory);
        try
        {
            NodeDirectory.RefuseEtcdData(_machine, _files);
            SupersededFiles.FinishDeletion(_machine.Files, _files.Path);
            Founding = _machine.Files.ReadAll(FoundersPath) is { } greeting ? Greeting.Read(greeting) : null;
            _record = isDamaged ? null : new DataDirectory(_files.OpenDisk()).Record;
            _list = MemberListCodec.Read(_record?.MemberList ?? default);
        }
        catch (DirectoryRefusedException e) when (e.IsDamage)
        {
            _log.DamageFound(e.Message);
            _isDamaged = true;
        }
        catch
        {
            _files.Dispose();
            throw;
        }
    }

    /// <summary>The greeting with which this directory has founded, or begun to; otherwise null.</summary>
    public Greeting? Founding { get; }

    /// <summary>The name under which the node starts with these files; null if it must found or join first.</summary>
    /// <remarks>
    /// Without a list and a greeting, the directory is restored, or comes from a cluster with fixed members.
    /// </remarks>
    public string? MemberName => _record is { } record
        && (_list?.Names(record.Node, record.Identity) ?? (record.Active || !_machine.Files.FileExists(FoundersPath)))
            ? record.Name
            : null;

    /// <inheritdoc cref="ClusterSearch.UnfinishedFounder"/>
    public DataIdentity UnfinishedFounder =>
        !WasUsed && _record is { Active: false } record ? record.Identity : DataIdentity.None;

    /// <summary>Whether the member list is stored, so that the founders no longer matter.</summary>
    public bool HasList => _list is not null;

    /// <summary>Whether the directory has belonged to a cluster, which must not be founded again.</summary>
    public bool WasUsed => _isDamaged || _list is not null;

    /// <summary>Whether it has lost its identity, but not all files of its cluster.</summary>
    public bool HasRemains => _record is null && NodeDirectory.HasRemains(_machine.Files, _files.Path);

    /// <summary>Whether an object store has run here. Its chunks stay when the instance joins again.</summary>
    public bool HasChunks => StoreKinds.All.Any(kind => kind.HasLastingContent(_machine.Files, _files.Path));

    /// <summary>The last known address of this member, or null.</summary>
    public string? FormerUrl => _list?.Find(_record!.Node)?.PeerUrl ?? Founding?.From.PeerUrl;

    private string FoundersPath => Path.Combine(_files.Path, FoundersName);

    /// <summary>Every founder derives the same settings from its greeting, and no other founding does.</summary>
    public static NodeSettings SettingsOf(Greeting founding, NodeSettings options) => options with
    {
        Name = founding.Founders().Single(founder => founder.Identity == founding.From.Identity).Name,
        InitialCluster = [.. founding.Founders().Select(static founder => new ClusterMember(
            founder.Name, NodeUrl.TryParse(founder.PeerUrl, out var url, out var problem)
                ? url
                : throw new NodeStartException($"the address of the founder {founder.Name}: {problem}")))],
        InitialClusterToken = string.Join(',', founding.Others.Select(static founder => founder.Identity)),
        ExpectsExistingCluster = false,
    };

    public void Found(Greeting founding)
    {
        Empty(isSuperseded: true); // A founding that has not completed has no data.
        new OfflineFiles(_machine).Write(_files, FoundersName, founding.ToBytes());
    }

    public void Join(MemberList list, MemberEntry own)
    {
        Empty(isSuperseded: !WasUsed || _list?.Origin == list.Origin);
        NodeDirectory.Open(_machine, _files, DirectoryRecord.Fresh(own.Identity, list.ClusterId, own.Id, own.Name) with
        {
            Incarnation = 0,
            MemberList = MemberListCodec.Write(list),
        });
        _machine.Files.Delete(FoundersPath);
    }

    public void Dispose() => _files.Dispose();

    /// <summary>
    /// Files that a running cluster has superseded are deleted, because each absence would leave a copy.
    /// </summary>
    private void Empty(bool isSuperseded)
    {
        if (_record is null && !_isDamaged)
        {
            return;
        }
        foreach (var directory in StoreKinds.OwnDirectories(_machine.Files, _files.Path).Append(_files.Path))
        {
            if (isSuperseded)
            {
                SupersededFiles.Delete(_machine.Files, directory);
            }
            else
            {
                _log.FilesMovedAside(DamagedFiles.MoveAside(_machine, directory));
            }
        }
    }
}
