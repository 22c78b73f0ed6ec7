using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Outcomes;
using Synod.Node;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Transport.Tls;

namespace Synod.Hosting.Certificates;

/// <summary>Why revocations are not in the log.</summary>
/// <param name="Text">The line for the operator.</param>
/// <param name="IsFinal">Whether the cluster has refused. Otherwise they can still take effect.</param>
internal sealed record RevocationProblem(string Text, bool IsFinal);

/// <summary>Keeps the revocations in this node's files and those in the log equal, by adding to both.</summary>
internal sealed class RevocationKeeper
{
    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(2);

    private readonly NodeTls _tls;
    private readonly RevocationFile _file;
    private readonly ILogger _log;
    private readonly Dictionary<TlsEndpoint, ulong[]> _adopted = [];

    /// <summary>What was last compared. A log up to format 7 can delete the role with the ids.</summary>
    private (int OwnCount, ImmutableSortedSet<KeyGrant>? InLog) _shared;

    /// <summary>Reads the files. Call it before any port opens.</summary>
    public RevocationKeeper(NodeTls tls, Machine machine, string directory, ILogger log)
    {
        _tls = tls;
        _log = log;
        _file = new RevocationFile(machine.Files, directory, log);
        _file.Load();
        tls.Revoked.Add(_file.Saved);
        AdoptLists();
        Exchange = new TrustExchange(tls, _file);
    }

    public TrustExchange Exchange { get; }

    /// <summary>Adds revocations to the log, which checks the caller's rights. It can be repeated.</summary>
    public static async Task<RevocationProblem?> StoreAsync(KeyValueNode keys, Caller caller, IEnumerable<ulong> ids)
    {
        if (RevokedCertificates.ChangesFor(keys.AppliedAccess, ids) is not { } changes)
        {
            return new($"a cluster keeps at most {RevokedCertificates.CountMax} revocations", IsFinal: true);
        }
        foreach (var change in changes)
        {
            var (outcome, failure) = await keys.WriteAsync(caller, change.ToCommand()).ConfigureAwait(false);
            if (failure is not null)
            {
                return new($"the write has failed ({failure}); see synod status", IsFinal: false);
            }
            if (outcome is ErrorOutcome { Error: not StoreError.RoleExists and var error })
            {
                return new($"the write was refused ({error})", IsFinal: true);
            }
        }
        return null;
    }

    /// <summary>Learns what was revoked while this node was down. Call it before the ports for clients open.</summary>
    public Task StartAsync(NodeLife life, Authenticator users, OpenParts parts, CancellationToken cancellation)
    {
        // Certificates that follow from a secret are new at each start, and cannot be revoked.
        if (_tls.Clients is null && _tls.Peers is null or { Settings.FilesOfSecret: not null })
        {
            FollowLog(life);
            return Task.CompletedTask;
        }
        return KeepAsync(life, users, parts, cancellation);
    }

    /// <summary>Asks the peers once, and then keeps the file and the log equal until the parts are disposed.</summary>
    public async Task KeepAsync(NodeLife life, Authenticator users, OpenParts parts, CancellationToken cancellation)
    {
        var context = life.Context;
        FollowLog(life);
        using var patience = new Deadline(context.Machine, context.Settings.ElectionTimeout, cancellation);
        // The loops write files, so they must run in the context of the caller, like all code of the node.
        await Exchange.AskAllAsync(life, patience.Token).ConfigureAwait(true);
        var loops = parts.Add(new Loops(context.Machine, e => context.Fault.Raise($"revocations cannot be kept: {e}")));
        loops.Repeat(CheckEvery, Save);
        loops.Repeat(CheckEvery, stop => ShareAsync(life.Keys.Service, users, stop));
        loops.Repeat(AskEvery, stop => AskWithoutLeaderAsync(life, stop));
    }

    private void FollowLog(NodeLife life) => _tls.Revoked.Access = () => life.Keys.Service.AppliedAccess;

    /// <summary>Without a leader the log brings no revocation, but this node still serves local reads.</summary>
    private async Task AskWithoutLeaderAsync(NodeLife life, CancellationToken stop)
    {
        var status = life.Keys.Node.Status;
        if (!status.Serving || status.Leader == NodeId.None)
        {
            await Exchange.AskAsync(life, life.Context.Links.Proofs.IsLinked, stop).ConfigureAwait(false);
        }
    }

    /// <summary>An entry beyond the limit still holds on this node, through its file.</summary>
    private void AdoptLists()
    {
        foreach (var port in _tls.Endpoints)
        {
            var ids = port.Files.Revoked.OwnIds;
            if (_adopted.GetValueOrDefault(port) != ids)
            {
                _adopted[port] = ids;
                var own = _tls.Revoked.Own;
                _tls.Revoked.Add(ids.Except(own).Take(RevokedCertificates.CountMax - own.Count));
            }
        }
    }

    private void Save()
    {
        AdoptLists();
        var own = _tls.Revoked.Own;
        if (own.Count > _file.Saved.Count)
        {
            _tls.CloseRevoked();
            _file.Save(own);
        }
    }

    /// <summary>Without a leader, the next turn tries again.</summary>
    private async Task ShareAsync(KeyValueNode keys, Authenticator users, CancellationToken stop)
    {
        var own = _tls.Revoked.Own;
        var heard = _tls.Revoked.Heard;
        var compared = (own.Count, RevokedCertificates.GrantsIn(keys.AppliedAccess));
        if ((compared == _shared && heard.IsEmpty)
            || await users.CatchUpAsync().WaitAsync(stop).ConfigureAwait(false) is not null)
        {
            return;
        }
        _tls.Revoked.ForgetHeard(heard);
        var missing = own.Except(RevokedCertificates.IdsIn(RevokedCertificates.GrantsIn(keys.AppliedAccess)));
        var problem = await StoreAsync(keys, new(AccessState.Root), missing).WaitAsync(stop).ConfigureAwait(false);
        if (problem is { IsFinal: false })
        {
            return;
        }
        // After a write the next turn compares again, because the log can already be back at the compared state.
        _shared = problem is null && !missing.IsEmpty ? default : compared;
        if (problem is not null)
        {
            _log.RevocationsNotShared(problem.Text);
        }
        else if (!missing.IsEmpty)
        {
            new AuditClient(users.Audit, "node", null, "")
                .Record(CertificatesPage.RevokeAction, AuditObject.Of("count", $"{missing.Count}"), AuditResult.Done);
        }
    }
}
