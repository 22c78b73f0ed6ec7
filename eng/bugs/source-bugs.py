#!/usr/bin/env python3
"""Puts bugs into a copy of the product's source and counts the seeds that the random worlds need to find each.

  eng/bugs/source-bugs.py                   every bug except the rare ones, at most 2000 seeds each
  eng/bugs/source-bugs.py "early promise"   only the bugs whose names match this regular expression
  eng/bugs/source-bugs.py --worlds redis    only the bugs that this kind of world must find
  eng/bugs/source-bugs.py --seeds 5000 --list

All bugs are compiled into one copy below artifacts/, and a number switches one of them on. The product itself stays as
it is. If the source of a bug has changed, the script names the place: describe the bug again.

Every seed first runs without a bug, and notes the places where a bug would have changed something. A bug then runs only
with seeds that reached its place. So write a bug as late as possible in a condition: "if (isRare && !BUG)".
"""
import argparse
import concurrent.futures
import os
import pathlib
import queue
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPY = ROOT / "artifacts" / "source-bugs"
SOURCES = ("src", "tools/Synod.Simulation", "tools/Synod.Simulator")

PAXOS = "src/Core/Synod.Paxos/Multi/"
ENGINE = "src/Core/Synod.Engine/"
STORAGE = "src/Core/Synod.Storage/"
DISKS = "src/Core/Synod.Paxos.Durable/Disks/"
STORE = "src/Stores/Synod.KeyValue/"

# Name, what is wrong, and the changes: file, present text, text with the bug. "BUG" is true while the bug is switched on.
BUGS = [
    # Reads
    ("one follower is enough", "in five nodes the leader and one follower are enough for a read", [
        (PAXOS + "ReadRounds.cs", "? place : context.Place));", "? place : context.Place)) || BUG;")]),
    ("earlier round counts", "a confirmation of an earlier round counts for the present one", [
        (PAXOS + "ReadRounds.cs", "round == _round)", "(round == _round || BUG))")]),
    ("read joins a sent round", "a read joins the round that was sent before it arrived", [
        (PAXOS + "ReadRounds.cs", "_next.Add(added);", "(_inRound.Count > 0 && BUG ? _inRound : _next).Add(added);")]),
    ("read joins an asked question", "a read joins the batch whose question was already sent", [
        (ENGINE + "Core/ReadBatcher.cs", "        _waiting.Add(read);\n        _waitingSince.Add(now);",
         "        (_asked is not null && BUG ? _asked : _waiting).Add(read);\n"
         "        (_asked is not null && BUG ? _askedSince : _waitingSince).Add(now);")]),
    ("no barrier", "a new leader serves reads before its first decree is chosen", [
        (PAXOS + "LogProposer.cs", "learner.ChosenUpTo >= Barrier", "(learner.ChosenUpTo >= Barrier || BUG)")]),
    ("confirmed in spite of a promise", "a member confirms a leader after it promised a higher ballot", [
        (PAXOS + "PeerMessages.cs", "if (acceptor.Promised > message.Ballot)", "if (acceptor.Promised > message.Ballot && !BUG)")]),
    ("earlier answer counts", "the leader's answer to an earlier question of a follower counts for the present one", [
        (PAXOS + "ReadQuestion.cs", "if (IsOpen && answer.Request == _request)", "if (IsOpen && (answer.Request == _request || BUG))"),
        (PAXOS + "ReadQuestion.cs", "new ReadReady(answer.Request,", "new ReadReady(_request,")]),
    # Late answers
    ("late: read of an earlier process", "each process numbers its reads from 1, so an old answer fits a new read", [
        (ENGINE + "Core/ReadBatcher.cs", "_request = firstRequest;", "_request = BUG ? 0 : firstRequest;")]),
    ("late: renewal of an earlier process", "each process numbers its questions for the leader from 1", [
        (ENGINE + "LeaderQueries/LeaderQueryExchange.cs", "_number = firstNumber;", "_number = BUG ? 0 : firstNumber;")]),
    ("late: age of the last attempt", "the answer to a renewal counts from the last repetition of its question", [
        (ENGINE + "LeaderQueries/LeaderQueryExchange.cs", "SentAt[(int)reply.Id.Attempt - 1]",
         "SentAt[reply.Id.Attempt < answered.SentAt.Count && BUG ? ^1 : (int)reply.Id.Attempt - 1]")]),
    # Promises and acceptances
    ("early promise", "a promise leaves before it is durable", [
        (PAXOS + "PeerMessages.cs", "context.Output.Send(from.Node, page, context.Output.LastRecord);",
         "context.Output.Send(from.Node, page,\n"
         "            context.Output.LastRecord > context.PersistedUpTo && BUG ? 0 : context.Output.LastRecord);")]),
    ("early acceptance", "an acceptance leaves before it is durable", [
        (PAXOS + "PeerMessages.cs", "message.Slot, record);", "message.Slot, record > context.PersistedUpTo && BUG ? 0 : record);")]),
    ("early repetition", "an Accept that comes twice is answered while the first is being written", [
        (PAXOS + "LogAcceptor.cs", "after = entry.Record;", "after = entry.Record > context.PersistedUpTo && BUG ? 0 : entry.Record;")]),
    ("early own vote", "the leader counts its own vote before it is durable", [
        (PAXOS + "LogProposer.cs", "_ownVotes.Enqueue(new OwnVote(record, Ballot, slot));",
         "_ownVotes.Enqueue(new OwnVote(BUG ? 0 : record, Ballot, slot));")]),
    ("early Prepare", "a candidate sends Prepare before its own promise is durable", [
        (PAXOS + "Election.cs", "proposer.Start(ballot, context.Output.LastRecord);",
         "proposer.Start(ballot, BUG ? 0 : context.Output.LastRecord);")]),
    ("votes survive the ballot", "votes for a slot under an older ballot count for the newer one", [
        (PAXOS + "SlotLog.cs", "entry.Votes = MemberSet.Empty;", "entry.Votes = entry.Votes != MemberSet.Empty && BUG ? entry.Votes : MemberSet.Empty;")]),
    ("lowest ballot wins", "a new leader takes the reported decree with the lowest ballot", [
        (PAXOS + "PromiseCollector.cs", "b.Ballot.CompareTo(a.Ballot)",
         "(a.Ballot != b.Ballot && BUG ? a.Ballot.CompareTo(b.Ballot) : b.Ballot.CompareTo(a.Ballot))")]),
    ("first page is enough", "a promise of several pages counts after its first page", [
        (PAXOS + "PromiseCollector.cs", "if (!promise.Last)", "if (!promise.Last && !BUG)")]),
    ("chosen under another ballot", "a decree that was accepted under another ballot counts as the chosen one", [
        (PAXOS + "LogLearner.cs", "if (entry.Ballot != ballot)", "if (entry.Ballot != ballot && !BUG)")]),
    ("leads on after an install", "a leader with open proposals below an installed snapshot goes on leading", [
        (PAXOS + "Replica.cs", "if (_proposer.HasOpenUpTo(slot))", "if (_proposer.HasOpenUpTo(slot) && !BUG)")]),
    ("contradicted leader", "a leader that learns another decree in its open slot goes on leading", [
        (PAXOS + "PeerMessages.cs", "if (proposer.IsContradictedBy(message.Slot, message.Decree))",
         "if (proposer.IsContradictedBy(message.Slot, message.Decree) && !BUG)")]),
    # Journal, recovery, trimming
    ("older promise in the carry", "the next segment opens with the promise that the process started with", [
        (ENGINE + "Log/RecordOutbox.cs", "_carried = replica.Promised;", "_carried = replica.Promised;\n        _first ??= _carried;"),
        (ENGINE + "Log/RecordOutbox.cs", "replica.Configuration.Number, _carried, trimmedUpTo);",
         "replica.Configuration.Number, _first != _carried && BUG ? _first.Value : _carried, trimmedUpTo);"),
        (ENGINE + "Log/RecordOutbox.cs", "private Ballot _carried;", "private Ballot _carried;\n    private Ballot? _first;")]),
    ("carry without promises", "a new promise does not reach the carry until the journal is trimmed again", [
        (ENGINE + "Log/RecordOutbox.cs", "if (replica.Promised == _carried && trimmedUpTo == _carriedTrim)",
         "if (trimmedUpTo == _carriedTrim && (replica.Promised == _carried || BUG))")]),
    ("prefix without a record", "a decree that was accepted early and chosen late is applied without a record that it is chosen", [
        (PAXOS + "LogLearner.cs", "!context.Output.StatementProvesDecrees(ChosenUpTo);",
         "!context.Output.StatementProvesDecrees(ChosenUpTo) && !BUG;")]),
    ("journal shows too early", "old slots are read from the journal before their last record is durable", [
        (ENGINE + "Log/JournalReadBack.cs", "next.After <= persistedUpTo)", "(next.After <= persistedUpTo || BUG))"),
        (PAXOS + "LogLearner.cs", "return isSurplus && log.At(slot).Record <= context.PersistedUpTo;",
         "return isSurplus && (log.At(slot).Record <= context.PersistedUpTo || BUG);")]),
    ("journal shows below a snapshot", "slots below an installed snapshot are read from the journal", [
        (ENGINE + "Log/JournalReadBack.cs", "if (read.First <= Slot.Max(trimmedUpTo, replica.SnapshotFloor))",
         "if (read.First <= trimmedUpTo || (read.First <= replica.SnapshotFloor && !BUG))"),
        (ENGINE + "Log/JournalReadBack.cs", "if (record.Slot <= replica.SnapshotFloor)",
         "if (record.Slot <= replica.SnapshotFloor && !BUG)")]),
    ("jump taken for a prefix", "after a restart, acceptances below an installed snapshot count as chosen", [
        (PAXOS + "LogLearner.cs", "while (record.Kind == StateRecordKind.ChosenUpTo && ChosenUpTo < record.Slot",
         "while (ChosenUpTo < record.Slot && (record.Kind == StateRecordKind.ChosenUpTo || BUG)")]),
    ("one slot too many trimmed", "a segment is deleted although its last slot is still needed", [
        (STORAGE + "Journals/SegmentTrimmer.cs", "range.HighestKey > _unneededUpTo)",
         "range.HighestKey > _unneededUpTo && !(range.HighestKey == _unneededUpTo + 1 && BUG))")]),
    ("tail resumed", "after a restart the journal continues after records that were never synced", [
        (STORAGE + "Recovery/RecoveryTable.cs", "{ Distance: MarkDistance.Exact, TailIsBlank: true } => RecoveryDecision.Resume,",
         "{ Distance: MarkDistance.Exact, TailIsBlank: true } => RecoveryDecision.Resume,\n        _ when BUG => RecoveryDecision.Resume,")]),
    # Sessions
    ("runs twice", "a command that was chosen twice runs twice", [
        (PAXOS + "SessionWindow.cs", "if ((word & bit) != 0)", "if ((word & bit) != 0 && !BUG)")]),
    ("snapshot forgets what ran", "a snapshot does not say which commands of a session have run", [
        (ENGINE + "Log/SessionTable.Snapshot.cs", "is var zeros and >= 0;", "is var zeros and >= 0 && !BUG;")]),
    ("snapshot forgets answers", "a snapshot lets every session begin with its first number", [
        (ENGINE + "Log/SessionTable.Snapshot.cs", "into.U64(session.AnsweredBelow);", "into.U64(BUG ? 1 : session.AnsweredBelow);")]),
    ("not done after an install", "a command that ran within an installed snapshot is reported as not done", [
        (ENGINE + "Apply/OwnSession.cs", "Sessions.IsSettled(_session, sequence), Failure.TimedOut)",
         "Sessions.IsSettled(_session, sequence), BUG ? Failure.NoLeader : Failure.TimedOut)")]),
    ("replaced session runs", "a session that was replaced still runs commands", [
        (ENGINE + "Log/SessionTable.cs", "if (session is null)\n        {\n            return SessionVerdict.Skip;",
         "if (session is null)\n        {\n            return BUG ? SessionVerdict.Run : SessionVerdict.Skip;")]),
    # Leases
    ("renewed without a quorum", "a leader answers renewals without asking whether it still leads", [
        (ENGINE + "LeaderQueries/LeaderQueryExchange.cs",
         "reads.Add(new LeaderQuestion(node.Service, _leadership, id, via, host.LeaderBallot, question), now);",
         "var asked = new LeaderQuestion(node.Service, _leadership, id, via, host.LeaderBallot, question);\n"
         "            if (BUG) { node.Queues.Direct.TryPost(asked); } else { reads.Add(asked, now); }")]),
    ("stale expiry counts", "a former leader's expiry ends leases that were renewed at the next one", [
        (STORE + "Leases/LeaseRunner.cs",
         "var counts = reader.LeaseLeader() == _leases.Leader;\n        var seen = reader.Slot();\n        var ended = 0;",
         "var counts = reader.LeaseLeader() == _leases.Leader || BUG;\n        var seen = reader.Slot();\n        var ended = 0;")]),
    ("grace is counted down", "a new leader counts a lease down that the last one has renewed in its grace", [
        (STORE + "Leases/LeaseSchedule.cs", "Start(number, grace != 0 ?",
         "Start(number, grace != 0 && (record.Checkpoint == 0 || !BUG) ?")]),
    # Watches and history
    ("watch skips the install", "watchers that are up to date miss what an installed snapshot brought", [
        (STORE + "Watches/WatchHub.New.cs", "if (_upToDate.Count == 0)",
         "if (_upToDate.Count == 0 || (store.CurrentRevision > _given + 20 && BUG))")]),
    ("search skips the first revision", "a watcher that resumes misses an event at its first revision", [
        (STORE + "Watches/RevisionSearch.cs", "if (versions[number].ModRevision < fromRevision)",
         "if (versions[number].ModRevision < fromRevision || (versions[number].ModRevision == fromRevision && BUG))")]),
    ("compaction loses the last revision", "a compaction removes what must stay readable at its own revision", [
        (STORE + "Versions/KeySpace.Compact.cs", "Math.Min(CompactedRevision, Pinned)", "(Math.Min(CompactedRevision, Pinned) + (BUG ? 1 : 0))")]),
    ("compaction overtakes watchers", "watchers that are up to date do not get the events before a compaction", [
        (STORE + "KeyValueService.cs", "if (Hub!.Watchers > 0 && CommandPeek.IsCompaction(command))",
         "if (Hub!.Watchers > 0 && CommandPeek.IsCompaction(command) && !BUG)")]),
]

REGISTERS = "src/Stores/Synod.Registers/"
REGISTER_RULES = "src/Core/Synod.Paxos/Registers/"

# Bugs that the worlds of registers must find.
REGISTER_BUGS = [
    ("ballot again after a restart", "a restarted node begins with low ballots again (P1)", [
        (REGISTER_RULES + "BallotCounter.cs", "private ulong _last = mark;", "private ulong _last = BUG ? 0 : mark;"),
        (REGISTERS + "Core/RegisterActor.cs", "Round = _context.Acceptor.HighestRound }",
         "Round = BUG ? 0 : _context.Acceptor.HighestRound }")]),
    ("ballot again after a timeout", "after an Accept timed out, its next ballot still counts as prepared (P2)", [
        (REGISTERS + "Changes/RoundPhases.cs", "        key.Proposer.Abandon();\n        table.Queue(key);",
         "        if (BUG) { _prepared.Add(key.Hash, key.Accept.Next); }\n"
         "        key.Proposer.Abandon();\n        table.Queue(key);")]),
    ("promise of a deleted key forgotten", "a deleted register is removed without raising the floor", [
        (REGISTERS + "Core/RegisterAcceptor.cs", "if (next != _floor)", "if (next != _floor && !BUG)")]),
    ("patch of another base", "an acceptor applies a patch to whatever value it holds", [
        (REGISTER_RULES + "PatchRule.cs", "held == patch.Base;", "(held == patch.Base || BUG);")]),
    ("patch not replayed", "a restart skips the patches of the journal", [
        (REGISTER_RULES + "PatchRule.cs", "held >= ballot)", "held >= ballot || BUG)")]),
    ("read of another ballot", "a read returns its node's value, although the peers have proved another ballot", [
        (REGISTERS + "Reads/ReadExchange.cs", "holder.AcceptedBallot == ballot;", "holder.AcceptedBallot == ballot || BUG;")]),
    ("register accepted too early", "an acceptance leaves before it is durable", [
        (REGISTERS + "Messages/AcceptorAnswers.cs",
         "MessageWriter.Reply(context.Outbox, ticket, reply, Ballot.None);\n"
         "        context.Outbox.Send(from, context.Acceptor.RecordOf(hash), lane);",
         "MessageWriter.Reply(context.Outbox, ticket, reply, Ballot.None);\n"
         "        context.Outbox.Send(from, BUG ? 0 : context.Acceptor.RecordOf(hash), lane);")]),
    ("register promised too early", "a promise leaves before it is durable", [
        (REGISTERS + "Messages/AcceptorAnswers.cs",
         "context.Outbox.Send(from, context.RecordOfPromise(hash), lane);",
         "context.Outbox.Send(from, BUG ? 0 : context.RecordOfPromise(hash), lane);")]),
    ("forwarded change runs twice", "a register does not recognize a change that it keeps", [
        (REGISTERS + "Changes/ChangeRecords.cs", "if (kept.Id == id)", "if (kept.Id == id && !BUG)")]),
    ("forwarded change without a record", "a forwarded change that writes nothing is not kept", [
        (REGISTERS + "Changes/ChangeRecords.cs", "change.WasForwarded || change.Request is null;",
         "change.WasForwarded || (change.Request is null && !BUG);")]),
    ("new number without proof", "a change gets a new number because of a value that was never chosen", [
        (REGISTERS + "Changes/RoundPhases.cs", "        key.WasRefused = true;\n        key.Proposer.Abandon();",
         "        key.WasRefused = true;\n"
         "        if (key.Stage == Stage.Proposing && BUG) { application.Records.Renumber(key); }\n"
         "        key.Proposer.Abandon();")]),
    ("time to live of another value", "a version identifies the time to live, although competing proposals can share it", [
        (REGISTERS + "Changes/TimeToLiveRules.cs", "var stamp = flags | ExpiryStamp.Of(ballot);",
         "var stamp = BUG ? content.Version : flags | ExpiryStamp.Of(ballot);")]),
    ("time to live of another attempt", "all attempts of a change share the stamp of their time to live", [
        (REGISTERS + "Changes/TimeToLiveRules.cs", "var ballot = key.Proposer.Ballot;",
         "var ballot = key.InRound > 0 && key.Pending[key.InRound - 1].Id is { Sequence: > 0 } id && BUG\n"
         "            ? new Ballot(id.Sequence, id.Node, id.Incarnation) : key.Proposer.Ballot;")]),
    ("remaining time of one node", "a node reports the time that remains from its own count", [
        (REGISTERS + "Expiry/AgeReports.cs", "var (counts, highestCount) =",
         "if (BUG) { return new Age(stamp, least, least); }\n        var (counts, highestCount) =")]),
    ("removed during a change", "a node with an unfinished change lets the others remove the deleted register", [
        (REGISTERS + "Deletion/TombstoneRemoval.cs", "!_rounds.Contains(key, hash) &&",
         "(!_rounds.Contains(key, hash) || BUG) &&")]),
    ("removed during a watch", "a node with a watch lets the others remove the deleted register", [
        (REGISTERS + "Deletion/TombstoneRemoval.cs", "!_context.Watches.Contains(hash);",
         "(!_context.Watches.Contains(hash) || BUG);")]),
    ("removed with a quorum", "a deleted register is removed when a quorum holds the tombstone", [
        (REGISTER_RULES + "TombstoneCollection.cs", "_holders != MemberSet.First(configuration.Voters.Count) ?",
         "_holders != MemberSet.First(configuration.Voters.Count)\n"
         "            && !(configuration.Quorums.IsPhase2Quorum(_holders) && BUG) ?")]),
    ("read of an undecided value", "a read returns the highest value although no quorum holds it", [
        (REGISTER_RULES + "RegisterReader.cs", "configuration.Quorums.IsPhase2Quorum(_holders))\n        {",
         "configuration.Quorums.IsPhase2Quorum(_holders) || BUG)\n        {")]),
    ("answers of older members count", "a node takes packets of an older configuration", [
        (REGISTERS + "Messages/PacketReader.cs", "if (header.Configuration != context.Configuration.Number",
         "if ((header.Configuration != context.Configuration.Number && !BUG)")]),
    ("rescan without a write", "after a change of members, a value that two members hold is not written again", [
        (REGISTERS + "Membership/RescanWalk.cs", "if (!IsWritten(newest.Accepted, WithOwnVote(holders, newest)))",
         "if (!IsWritten(newest.Accepted, WithOwnVote(holders, newest)) && !(holders.Count > 1 && BUG))"),
        (REGISTERS + "Moves/MovedRegister.cs", "Value: { } found }", "Value: { } found } && !(Holders.Count > 1 && BUG)"),
        (REGISTERS + "Membership/RescanWalk.cs", "=> !register.IsChosen &&",
         "=> !register.IsChosen && !(register.Holders.Count > 1 && BUG) &&")]),
    ("copy: early digests", "a peer confirms states that are not durable", [
        (REGISTERS + "Copies/CopyScans.cs", "Send(from, context.Acceptor.NewestRecord);",
         "Send(from, BUG ? 0 : context.Acceptor.NewestRecord);")]),
    ("copy: own disk", "a node confirms its own states before they are durable", [
        (REGISTERS + "Copies/CopyComparison.cs", "Copy.Record <= persistedUpTo;",
         "(Copy.Record <= persistedUpTo || BUG);")]),
    ("copy: newer here", "a value that is newer than those of the peers is confirmed, although it is not chosen", [
        (REGISTERS + "Copies/CopyComparison.cs", "!= entry.Accepted);",
         "is var own && (own < entry.Accepted || (own > entry.Accepted && !BUG)));")]),
    ("late: report to an earlier process", "each process begins its reads with the same ticket", [
        (REGISTERS + "Reads/ReadExchange.cs", "context.DrawTicket(),", "context.DrawTicket() * (BUG ? 0UL : 1UL),")]),
    ("copy: only here", "a key that no peer lists is confirmed", [
        (REGISTERS + "Copies/CopyComparison.cs", "!listed.Contains(entry.Key)",
         "!listed.Contains(entry.Key) && !BUG")]),
    ("copy: changed meanwhile", "a change during the comparison is confirmed", [
        (REGISTERS + "Copies/CopyScans.cs", "Compared = _comparison.Copy;",
         "Compared = BUG ? null : _comparison.Copy;")]),
    ("copy: changed later", "a change after the comparison is confirmed", [
        (REGISTERS + "Copies/OwnCopy.cs", "<= Record &&",
         "<= (BUG ? ulong.MaxValue : Record) &&")]),
    ("copy: late scan", "a scan joins a comparison that has begun", [
        (REGISTERS + "Copies/CopyScans.cs", "_waiting.Add(request);",
         "(_comparison is not null && BUG ? _served : _waiting).Add(request);")]),
    ("ages: any digest", "a run of ages counts for keys that the peer lacks", [
        (REGISTERS + "Expiry/AgeRuns.cs", "== run.Digest;",
         "== run.Digest || BUG;")]),
    ("ages: early runs", "all counts leave before the running time is durable", [
        (REGISTERS + "Expiry/AgeMessages.cs", "Send(from, context.Acceptor.RecordRunningTime());",
         "Send(from, BUG ? 0 : context.Acceptor.RecordRunningTime());")]),
    ("page: early votes", "the votes on a page leave before they are durable", [
        (REGISTERS + "Moves/PageMessages.cs", "context.Acceptor.NewestRecord,",
         "BUG ? 0 : context.Acceptor.NewestRecord,")]),
    ("page: own disk", "the sender of a page counts its own votes before they are durable", [
        (REGISTERS + "Moves/PageMove.cs", "own.After <= persistedUpTo", "(own.After <= persistedUpTo || BUG)")]),
    ("page: any value", "a promise with another value counts for that of the page", [
        (REGISTERS + "Moves/PageAcceptor.cs", "if (accepted == entry.Accepted)",
         "if (accepted == entry.Accepted || BUG)")]),
    ("page: missed keys", "a move leaves out the registers that its sender lacks", [
        (REGISTERS + "Moves/PageMove.cs", "|= votes.HasOtherKeys;",
         "|= votes.HasOtherKeys && !BUG;")]),
    ("page: dead value", "a move ignores the horizons of the promises", [
        (REGISTERS + "Moves/MovedRegister.cs", "ValueBallot, _horizon))",
         "ValueBallot, BUG ? 0 : _horizon))")]),
    ("phase 1 without the old members", "while members change, phase 1 asks only the new ones", [
        (REGISTER_RULES + "MembershipChange.cs", "MeetsEveryOldQuorum(set) &&",
         "(MeetsEveryOldQuorum(set) || BUG) &&")]),
    ("low ballots after a change", "an acceptor does not refuse the rounds of older configurations", [
        (REGISTERS + "Core/RegisterAcceptor.cs", "_refused = Ballot.Max(_refused, new",
         "_refused = BUG ? _refused : Ballot.Max(_refused, new")]),
    ("removed during a change of members", "deleted registers are removed while old members are still asked", [
        (REGISTERS + "Deletion/TombstoneRemoval.cs", "&& !_context.IsChanging;", "&& (!_context.IsChanging || BUG);"),
        (REGISTERS + "Messages/PacketReader.cs", "if (!reader.IsBad && !context.IsChanging &&",
         "if (!reader.IsBad && (!context.IsChanging || BUG) &&")]),
    ("horizon: dead value counts", "a proposer continues with a value whose tombstone was removed", [
        (REGISTERS + "Changes/ContentUpkeep.cs", "key.Proposer.ValueBallot, key.Horizon))",
         "key.Proposer.ValueBallot, key.Horizon) && !BUG)")]),
    ("horizon: dead basis counts", "an acceptor takes a conditional Accept that is based on a dead value", [
        (REGISTERS + "Core/RegisterAcceptor.cs", "Horizons.State.OfAbsent))", "Horizons.State.OfAbsent) && !BUG)")]),
    ("horizon: without a pass", "a node takes a horizon before it has caught up", [
        (REGISTERS + "Repair/CatchUpPass.cs", "context.PromiseAll(_horizon);",
         "context.PromiseAll(_horizon);\n"
         "        context.Horizons.RaiseOwn(_horizon != 0 && BUG ? _horizon : 0);")]),
    ("horizon: without a promise", "the peers of a pass do not promise its horizon", [
        (REGISTERS + "Messages/PacketReader.cs", "context.PromiseAll(round);",
         "context.PromiseAll(round != 0 && BUG ? 0 : round);")]),
    ("horizon: removed too early", "a majority removes a tombstone that is above its horizons", [
        (REGISTERS + "Deletion/MissingVoters.cs", "HorizonRule.Covers(horizon, tombstone) &&",
         "(HorizonRule.Covers(horizon, tombstone) || BUG) &&")]),
    ("horizon: lost by a restart", "a node forgets its horizon", [
        (REGISTERS + "Storage/RecordOutbox.cs", "private RegisterCarry _carry = carry;",
         "private RegisterCarry _carry = carry.Horizons != default && BUG ? carry with { Horizons = default } : carry;")]),
    ("horizon: told too early", "a node tells its peers a horizon before it is durable", [
        (REGISTERS + "Deletion/Horizons.cs", "|| _durableAfter > records.PersistedUpTo)",
         "|| (_durableAfter > records.PersistedUpTo && !BUG))")]),
    ("horizon: promised too early", "the answer to a pass leaves before the promise of its horizon is durable", [
        (REGISTERS + "Messages/PacketReader.cs", "after: round == 0 ? 0 :", "after: round == 0 || BUG ? 0 :")]),
    ("condition held too early", "a ConditionHolds leaves before its promise is durable", [
        (REGISTERS + "Messages/AcceptorAnswers.cs", "Math.Max(context.Ballots.Record, recordOfFormerValue)",
         "BUG ? 0 : Math.Max(context.Ballots.Record, recordOfFormerValue)")]),
    ("register reported too early", "the answer to a read has a value that is not durable", [
        (REGISTERS + "Messages/PacketReader.cs", "context.Acceptor.RecordOf(KeyHash.Of(key)));",
         "BUG ? 0 : context.Acceptor.RecordOf(KeyHash.Of(key)));")]),
    ("register listed too early", "a page of a scan has a value that is not durable", [
        (REGISTERS + "Messages/PacketReader.cs", "Send(from, context.Acceptor.NewestRecord);",
         "Send(from, BUG ? 0 : context.Acceptor.NewestRecord);")]),
    ("configuration used too early", "a node takes part in a configuration before its record is durable", [
        (REGISTERS + "Membership/RegisterMembership.cs", "_durableAfter = storage.Records.AddMembership(state);",
         "_durableAfter = storage.Records.AddMembership(state) * (BUG ? 0UL : 1UL);")]),
    ("horizon: change runs twice", "a node that was not asked repeats a change whose record was removed", [
        (REGISTERS + "Changes/ChangeRecords.cs", "change.RisesBefore != horizons.Rises)",
         "change.RisesBefore != horizons.Rises && !BUG)")]),
    ("horizon: watch sees nothing", "a watch of a node that was not asked takes a removed register for unchanged", [
        (REGISTERS + "Changes/ContentUpkeep.cs", "!watches.HasOlder(key.Hash, horizons.Rises))",
         "!watches.HasOlder(key.Hash, horizons.Rises) || BUG)")]),
    ("horizon: repeated in one message", "a repeated change of an empty register gets a conditional Accept", [
        (REGISTERS + "Changes/RoundPhases.cs", "!(key.HasSentChanges ||", "!((key.HasSentChanges && !BUG) ||")]),
    ("horizon: read without locks", "a read of several registers trusts its passes although a horizon has risen", [
        (REGISTERS + "Transactions/StateReads.cs", "Exchange.Rises != _risesBefore",
         "(Exchange.Rises != _risesBefore && !BUG)")]),
    ("horizon: lost with its members", "a change of members does not pass the horizons on", [
        (REGISTERS + "Membership/RegisterRescan.cs", "RaiseCommon(_survey.HighestHorizon);",
         "RaiseCommon(_survey.HighestHorizon != 0 && BUG ? 0 : _survey.HighestHorizon);")]),
    ("mark not synced at start", "recovery relies on a mark that is only in the cache", [
        (STORAGE + "Recovery/JournalOpening.cs", "if (_markCopies == MarkCopies.Intact)",
         "if (_markCopies == MarkCopies.Intact && !BUG)")]),
]
FIRST_REGISTER_BUG = len(BUGS) + 1
BUGS += REGISTER_BUGS

OBJECTS = "src/Stores/Synod.Objects/"
OBJECT_BUGS = [
    ("checked objects are not locked", "others can change an object that a transaction has only read", [
        (OBJECTS + "Transactions/VotePlan.cs", "reads.Add(operation.Oid);", "_ = BUG || reads.Add(operation.Oid);")]),
    ("last committer wins", "a vote does not compare the revision that the client has seen", [
        (OBJECTS + "Transactions/VotePlan.cs", "if (newest != 0 && newest != store.Tid)",
         "if (newest != 0 && newest != store.Tid && !BUG)")]),
    ("stuck behind an ended transaction", "nobody looks at the others when a transaction that waits is ended", [
        (OBJECTS + "Transactions/TransactionBoard.cs", "MayContinue |= open.State == OpenState.Waiting; // Others",
         "MayContinue |= open.State == OpenState.Waiting && !BUG; // Others")]),
    ("reservations are not in snapshots", "objects with conflicts are free after a snapshot", [
        (OBJECTS + "Transactions/TransactionBoard.cs", "else if (open.State == OpenState.Conflicting)",
         "else if (open.State == OpenState.Conflicting && !BUG)")]),
    ("packing removes current revisions", "packing removes what was replaced after its time", [
        (OBJECTS + "Packing/RevisionRemoval.cs", "if (tid <= upTo && oid == _lastOid",
         "if ((tid <= upTo || BUG) && oid == _lastOid")]),
    ("votes read packed transactions", "the undo of a packed transaction locks its objects while they are known", [
        (OBJECTS + "Transactions/VotePlan.cs", "else if (operation.Tid > packedUpTo &&",
         "else if ((operation.Tid > packedUpTo || BUG) &&")]),
]
FIRST_OBJECT_BUG = len(BUGS) + 1
BUGS += OBJECT_BUGS

ACCEPTED = "        if (_checks.AdmitVote(from, message.Ballot, Slot.Max(message.First, message.Last)))"
MEMBER_BUGS = [
    ("one slot early", "the vote of a new voter counts already for the decree that promotes it", [
        (PAXOS + "PeerMessages.cs", ACCEPTED,
         "        if (_checks.IsMember(from) && !context.Configuration.IsVoter(from.Node) && context.Log.IsFilled(message.Last)\n"
         "            && context.Log.At(message.Last).Decree.SuccessorOf(context.Configuration.Number)?.IsVoter(from.Node) == true\n"
         "            && BUG) proposer.Step((context.Place + 1) % context.Quorums.Voters, message);\n" + ACCEPTED)]),
    ("old quorum forgotten", "a change of members is chosen without a quorum of the old members", [
        (PAXOS + "LogProposer.cs", "context.Quorums.IsPhase2Quorum(entry.Votes)",
         "context.Quorums.IsPhase2Quorum(entry.Votes)\n"
         "                || (entry.Decree.Kind == DecreeKind.Configuration && place == context.Place && BUG)")]),
    ("learner counted", "the acceptance of a learner counts for a voter", [
        (PAXOS + "PeerMessages.cs", ACCEPTED,
         "        if (_checks.IsMember(from) && !context.Configuration.IsVoter(from.Node) && BUG)\n"
         "            proposer.Step((context.Place + 1) % context.Quorums.Voters, message);\n" + ACCEPTED)]),
    ("removed node votes", "a node that is still in an earlier configuration takes part in the present one", [
        (PAXOS + "MessageChecks.cs", "from.Configuration == context.Configuration.Number && from.Incarnation != 0",
         "(from.Configuration == context.Configuration.Number || BUG) && from.Incarnation != 0")]),
    ("incarnation unchecked", "a refilled node takes the place of its earlier incarnation in old configurations", [
        (PAXOS + "ReplicaContext.cs", "entered.IncarnationOf(Self) == Incarnation ?",
         "entered.IncarnationOf(Self) == Incarnation || (entered.IsMember(Self) && BUG) ?")]),
]
FIRST_MEMBER_BUG = len(BUGS) + 1
BUGS += MEMBER_BUGS

CATCH_UP_BUGS = [
    ("waits for a frozen peer", "a node that is behind waits for a frozen peer as long as for a slow one", [
        (PAXOS + "CatchUpRequests.cs", "|| CanReplaceSilentPeer();",
         "|| (CanReplaceSilentPeer() && !BUG);")]),
]
FIRST_CATCH_UP_BUG = len(BUGS) + 1
BUGS += CATCH_UP_BUGS

LIFECYCLE = ENGINE + "Lifecycle/"
NODE = "src/Node/Synod.Node/"
NODE_BUGS = [
    ("node: only own stores", "a node ignores the stores that its peers report", [
        (LIFECYCLE + "StoreCatalogue.cs", "        _reports = reports;",
         "        _reports = reports;\n        reports = reports.Count > 1 && BUG ? [reports[0]] : reports;")]),
    ("node: strangers get links", "a member of a former cluster votes in the stores without a log", [
        (ENGINE + "Groups/SharedLinks.cs", "list?.Names(up.From, up.Identity) == true)",
         "list?.Names(up.From, up.Identity) == true || BUG)")]),
    ("node: second cluster stays", "founders that meet their real cluster go on", [
        (LIFECYCLE + "Founding.cs", "return !claimsThisNode ?", "return !claimsThisNode || BUG ?")]),
    ("node: ready while joining", "a node is ready before it has its copies and its vote", [
        (LIFECYCLE + "NodeState.cs", ": troubled.Count == 0 ?", ": troubled.Count == 0 || BUG ?")]),
    ("node: ready without chunks", "a node is ready before it has the chunks that it has missed", [
        (LIFECYCLE + "ChunkCopy.cs", "|| HasShare());", "|| HasShare()) && !BUG;")]),
    ("node: damage stays", "a running node ignores the damage that it finds in a journal", [
        (STORAGE + "Journals/JournalScrub.cs", "trimmer.Damaged = _segment.Number;",
         "trimmer.Damaged = BUG ? 0 : _segment.Number;")]),
    ("node: old copy votes", "a journal that went back in time is not noticed", [
        (LIFECYCLE + "JournalProgress.cs", "(seen.Run == Run ? UpTo : From);",
         "(seen.Run == Run ? UpTo : From) && !BUG;")]),
    ("node: removed voter counts", "a node is ready while a group needs all members beside a removed one", [
        (LIFECYCLE + "LogCopy.cs", ": CountsRemovedVoter(board) ?", ": CountsRemovedVoter(board) && !BUG ?")]),
    ("node: ready without catch-up", "a node is ready before its registers have fetched what they have missed", [
        (LIFECYCLE + "RegisterCopy.cs", ": catchUps == 0 ?", ": catchUps == 0 && !BUG ?"),
        (NODE + "Stores/Registers/RegisterHost.cs", "CatchUpEvery = options.", "CatchUpEvery = BUG ? null : options.")]),
    ("node: founders do not wait", "empty founders neither wait for their cluster nor listen to it", [
        (NODE + "Cluster/MemberDiscovery.cs", "if (report is not null)",
         "if (report is not null && (report.List.Origin == _board?.List?.Origin || !BUG))")]),
    ("node: identity stays open", "an identity file is replaced while it is open, which Windows refuses", [
        (STORAGE + "Identity/DataDirectory.cs", "disk.Close(name);", 'disk.Close(BUG ? "" : name);')]),
    ("node: restart moves the vote", "with discovery, a voter that stops is removed although it returns", [
        (ENGINE + "Membership/Autopilot.cs", "&& InAllGroups(view, CanGoOn);",
         "&& InAllGroups(view, CanGoOn) && !BUG;")]),
    ("node: damaged one takes no call", "a damaged member asks only the members that it knows", [
        (NODE + "Cluster/PlaceSearch.cs", "_settings.Discovery is null;",
         "_settings.Discovery is null && (former is null || !BUG);")]),
    ("node: copy does not wait", "a copied directory votes while its only witness is down", [
        (NODE + "Cluster/CopyCheck.cs", "&& IsCopy())", "&& IsCopy() && !BUG)")]),
]
FIRST_NODE_BUG = len(BUGS) + 1
BUGS += NODE_BUGS

STEPS = "src/Core/Synod.Paxos/Transactions/"
TRANSACTION_BUGS = [
    ("transaction: commit after an abort", "a commit does not need the intent of the primary", [
        (STEPS + "TransactionState.cs", "return StepAnswer.Refused;",
         "return step.Kind == StepKind.Commit && BUG ? StepAnswer.Done : StepAnswer.Refused;")]),
    ("transaction: record not found", "a recovery aborts although the primary has the commit record", [
        (STEPS + "TransactionState.cs", "KeysOf(transaction) is not null:",
         "KeysOf(transaction) is not null && !BUG:")]),
    ("transaction: forgotten too early", "the commit record is removed although an Apply has failed", [
        (STEPS + "TransactionCoordinator.cs", "_ when _hasFailed || Outcome",
         "_ when (_hasFailed && !BUG) || Outcome")]),
    ("transaction: unknown is aborted", "a commit without an answer counts as aborted", [
        (STEPS + "TransactionCoordinator.cs", "Outcome = TransactionOutcome.Unknown;",
         "Outcome = BUG ? TransactionOutcome.Aborted : TransactionOutcome.Unknown;")]),
    ("transaction: read in doubt", "a read ignores a staged write", [
        (STEPS + "TransactionState.cs", "Write: not null };", "Write: not null } && !BUG;")]),
    ("transaction: change under an intent", "a change of one register ignores an intent without a write", [
        (REGISTERS + "Changes/ChangeApplication.cs", "if (_content.Transactions.Intent is not null)",
         "if (_content.Transactions.Intent is { } held && (held.Write is not null || !BUG))")]),
    ("transaction: expiry under an intent", "a register expires while a transaction holds it", [
        (REGISTERS + "Changes/ContentUpkeep.cs", "|| content.Transactions.Intent is not null)",
         "|| (content.Transactions.Intent is not null && !BUG))")]),
    ("transaction: one pass", "a read of several registers does not compare two passes", [
        (REGISTERS + "Transactions/StateReads.cs", "return _before is not null;",
         "return _before is not null || BUG;")]),
    ("transaction: intent removed", "a register with an intent and no content counts as deleted", [
        (REGISTERS + "Contents/ContentHead.cs", "!HasPayload && TransactionBytes == 0;",
         "!HasPayload && (TransactionBytes == 0 || BUG);")]),
    ("transaction: lists not read", "a recovery forgets a commit record without reading its lists of keys", [
        (STEPS + "RecoveryCoordinator.cs", "Awaited == 0 && _lists", "!BUG && Awaited == 0 && _lists")]),
    ("copy: intents", "the registers of a transaction are confirmed", [
        (REGISTERS + "Copies/CopyComparison.cs", "Transactions.UnfinishedKeys)",
         "Transactions.UnfinishedKeys.Where(_ => !BUG))")]),
    ("transaction: scan ignores intents", "a scan does not read a register with an intent", [
        (REGISTERS + "Scans/ScanExchange.cs", "|= entry.IsUnfinished;", "|= entry.IsUnfinished && !BUG;")]),
]
FIRST_TRANSACTION_BUG = len(BUGS) + 1
BUGS += TRANSACTION_BUGS

LIFE_BUGS = [
    ("life: age of a refilled key", "a refilled member counts each time to live from zero", [
        (REGISTERS + "Expiry/ExpiryClock.cs", "|| since + RaiseMin > entry.Since)",
         "|| since + RaiseMin > entry.Since || BUG)")]),
    ("life: age after a restart", "each restart loses some of the age of a key", [
        (REGISTERS + "Expiry/AgeCatchUp.cs", "if (_waiting is null && context",
         "_waiting ??= BUG ? [] : null;\n        if (_waiting is null && context")]),
    ("life: age of a lease", "each new leader gives a lease its full time again", [
        (STORE + "Leases/LeaseKeeper.cs", "if (_term.HasInherited)", "if (_term.HasInherited && !BUG)")]),
    ("life: age of a session", "each new leader gives a ZooKeeper session its full time again", [
        ("src/Stores/Synod.ZooKeeper/Sessions/SessionKeeper.cs", "countsAll: !state.Keeper.IsNone",
         "countsAll: !state.Keeper.IsNone && !BUG")]),
]
FIRST_LIFE_BUG = len(BUGS) + 1
BUGS += LIFE_BUGS

SPACE_BUGS = [
    ("life: votes wait for chunks", "a member with a full disk keeps a refilled one from voting in any store", [
        (ENGINE + "Membership/MembershipExchange.cs", "stores.NeedsPreviousVoters(list, StoreName.Objects))",
         "stores.NeedsPreviousVoters(list, StoreName.Objects) || BUG)")]),
    ("life: backup takes the quota", "a slow backup keeps old versions until its member refuses writes", [
        (STORE + "Compaction/StoreQuota.cs", ">= bytesMax / ExcessDivisor);",
         ">= bytesMax / ExcessDivisor) && !BUG;")]),
]
FIRST_SPACE_BUG = len(BUGS) + 1
BUGS += SPACE_BUGS

LINK_BUGS = [
    ("life: removal needs all voters", "deleted registers stay for as long as a member is away", [
        (REGISTERS + "Deletion/TombstoneRemoval.cs", "|| _missing.AreSkipped)", "|| (_missing.AreSkipped && !BUG))")]),
    ("life: no flow control", "only timers decide when a message is repeated or a request fails", [
        (NODE + "Flow/PacedLinks.cs", "== PeerEventKind.LinkUp;", "== PeerEventKind.LinkUp && !BUG;")]),
    ("life: registers flood a link", "the registers repeat what still waits in the queue of a slow link", [
        (REGISTERS + "Core/Repetitions.cs", ">= context.Options.ResendAfter + delay)",
         ">= context.Options.ResendAfter + delay || BUG)")]),
    ("life: chunks flood a link", "the object store repeats what still waits in the queue of a slow link", [
        ("src/Stores/Synod.Blobs/Chunks/PeerCalls.cs", "=> node.Environment.Peers.DelayOf(",
         "=> BUG ? default : node.Environment.Peers.DelayOf(")]),
]
FIRST_LINK_BUG = len(BUGS) + 1
BUGS += LINK_BUGS

BLOBS = "src/Stores/Synod.Blobs/"
SHARE_BUGS = [
    ("move: no confirmation", "a member deletes a chunk that it does not own without asking its owners", [
        (BLOBS + "Maintenance/SharePass.cs", "chunks.Where(id => !used.ContainsKey(id))",
         "chunks.Where(id => !used.ContainsKey(id) || (!owned.Contains(ChunkTable.PartitionOf(id)) && BUG))")]),
    ("move: refusal counts", "a handover deletes a chunk although its owners have not confirmed it", [
        (BLOBS + "Maintenance/Handover.cs", "if (status != ChunkStatus.Done)",
         "if (status != ChunkStatus.Done && !BUG)"),
        (BLOBS + "Maintenance/Handover.cs", "status == ChunkStatus.Missing &&", "status == ChunkStatus.Missing && !BUG &&"),
        (BLOBS + "Maintenance/Handover.cs", "(report.Progress.PassedUnder == _layout!.Number",
         "(report.Progress.PassedUnder == _layout!.Number || BUG")]),
    ("move: no drain", "a removed member leaves the list with its chunks", [
        (ENGINE + "Membership/MembershipView.cs", "Contains(member.Id) != true;", "Contains(member.Id) != true && !BUG;")]),
    ("move: one copy", "an upload is acknowledged with one copy", [
        (BLOBS + "Chunks/PlacedCopies.cs", "_round.Stored.Add(holder.Id);",
         "_round.Stored.AddRange(Enumerable.Repeat(holder.Id, BUG ? 2 : 1));")]),
    ("move: old census", "a holder collects by a census from before its question", [
        (BLOBS + "Maintenance/Census.cs", "_begun + 1, 0, 0)", "_begun + (BUG ? 0UL : 1), 0, 0)")]),
    ("pass: old owner", "a pass takes a blob for deleted by a record from before its upload", [
        (BLOBS + "Maintenance/MetadataReview.cs", "blobs.All(record.IsCommitted) ?",
         "blobs.All(record.IsCommitted) || BUG ?")]),
    ("pass: any digest", "a census omits a section although the holder has other chunks there", [
        (BLOBS + "Maintenance/ShareDigests.cs", "return sum ==", "return BUG || sum ==")]),
    ("move: uploads uncounted", "a census omits the chunks of running uploads", [
        (BLOBS + "Maintenance/Census.cs", "foreach (var id in blob.Chunks)",
         "foreach (var id in blob.Use == ChunkUse.Uploading && BUG ? [] : blob.Chunks)")]),
]
FIRST_SHARE_BUG = len(BUGS) + 1
BUGS += SHARE_BUGS

# Bugs that the world of Redis's connections must find.
REDIS = "src/Apis/Synod.Api.Redis/"
REDIS_BUGS = [
    ("redis: WATCH holds nothing", "a watched register can be removed before the EXEC", [
        (REDIS + "Transactions/TransactionCommands.cs", "transaction.Watch(watch, state);",
         "transaction.Watch(watch, state);\n            if (BUG) { watch.Release(); }")]),
    ("redis: EXEC after a failed WATCH", "a transaction runs although its WATCH was refused", [
        (REDIS + "Transactions/Transaction.cs", ': name == "watch" ?', ': name == "watch" && !BUG ?')]),
    ("redis: script ignores WATCH", "a transaction that runs on its own node does not check the watched keys", [
        (REDIS + "Transactions/ComputeCall.cs", "== false).Any())", "== false).Any() && !BUG)")]),
    ("redis: pipeline without order", "the commands of a pipeline take effect in any order", [
        (REDIS + "RedisApi.cs", "_options.OrdersPipelines)", "_options.OrdersPipelines && !BUG)")]),
    ("redis: guessed failure", "an unknown outcome is reported as not executed", [
        (REDIS + "Connections/FailureText.cs", "_ => KnownErrors.UnknownOutcome",
         '_ when BUG => "TRYAGAIN later",\n        _ => KnownErrors.UnknownOutcome')]),
    ("redis: WATCH outlives its client", "the watches of a closed connection hold their registers for ever", [
        (REDIS + "Connections/RedisConnection.cs", "session.Export?.Dispose();\n            session.Transaction.Discard();",
         "session.Export?.Dispose();\n"
         "            if (session.Transaction.WatchedCount == 0 || !BUG) { session.Transaction.Discard(); }")]),
]
FIRST_REDIS_BUG = len(BUGS) + 1
BUGS += REDIS_BUGS

# Bugs that the world of locks must find. Some of its clients renew their leases at the deadline.
QUEUES = "src/Apis/Synod.Api.Etcd/Coordination/"
LOCK_BUGS = [
    ("lock: cleanup of an owner", "a cancelled call deletes its key although that has become the owner", [
        (QUEUES + "QueueCleanup.cs", "LockQueue.Fence(blocker.Key, blocker.CreateRevision)",
         "BUG ? LockQueue.Fence(mine.Key.Span, mine.CreateRevision)\n"
         "                    : LockQueue.Fence(blocker.Key, blocker.CreateRevision)")]),
    ("lock: lost wake-up", "a waiter misses a deletion in the revision after its read", [
        (QUEUES + "OwnershipQueue.cs", "WatchRange.Single(mine.Key)], position.Revision + 1,",
         "WatchRange.Single(mine.Key)], position.Revision + (BUG ? 2 : 1),")]),
    ("lock: cleanup under a library", "a cancelled call deletes a key with which the election of a library waits", [
        (QUEUES + "QueueEntryCall.cs", "_endangered is { } entry)", "_endangered is { } entry && !BUG)")]),
    ("lock: cleanup of a found key", "a cancelled call deletes a key that another request has created", [
        (QUEUES + "OwnershipQueue.cs", "else if (mine.IsCreator)", "else if (mine.IsCreator || BUG)")]),
    ("renewed during its expiry", "a lease is renewed while the command that ends it is under way", [
        (STORE + "Leases/LeaseSchedule.cs", "if (record.Deadline <= Now)\n        {\n            return Answer(",
         "if (record.Deadline <= Now && !BUG)\n        {\n            return Answer(")]),
    ("renewed above its checkpoint", "a renewal is answered although the next leader would give the lease less time", [
        (STORE + "Leases/LeaseSchedule.cs", "if (isRecorded && record.GraceUntil <= Now)",
         "if (isRecorded && record.GraceUntil <= Now && !BUG)")]),
]
FIRST_LOCK_BUG = len(BUGS) + 1
BUGS += LOCK_BUGS

# Bugs that the world of ZooKeeper's tree must find.
KEEPER = "src/Stores/Synod.ZooKeeper/Sessions/SessionKeeper.cs"
TREE_BUGS = [
    ("tree: renewed during a verdict", "a session is renewed while the command that ends it or warns of that is under way", [
        (KEEPER, "deadline.Verdicts == _proposed))", "deadline.Verdicts == _proposed && !BUG))")]),
    ("tree: renewed while counted", "a session is renewed although the next leader would give it less time", [
        (KEEPER, "if (IsCounted(session, state) ||", "if ((IsCounted(session, state) && !BUG) ||")]),
]
FIRST_TREE_BUG = len(BUGS) + 1
BUGS += TREE_BUGS

# Bugs in the code that the simulator replaces. Only a test with a real process finds them.
DISK_BUGS = [
    ("disk: renamed without a sync", "a snapshot gets its name without its last sync", [
        (DISKS + "TemporaryFile.cs", "disk.SyncData(_handle);\n        Close();",
         "if (!BUG) { disk.SyncData(_handle); }\n        Close();")]),
    ("disk: name without a sync", "the directory is not synced after a rename", [
        (DISKS + "FileDisk.cs", "PathOf(name));\n        SyncDirectory(_directory);",
         "PathOf(name));\n        if (!BUG) { SyncDirectory(_directory); }")]),
]
FIRST_DISK_BUG = len(BUGS) + 1
BUGS += DISK_BUGS

HOSTING = "src/Node/Synod.Hosting/"
USER_BUGS = [
    ("users: open until they arrive", "a member that requires users serves anyone while its log has none", [
        (STORE + "Access/RequiredUsers.cs", "requiresUsers && !applied.IsEnabled",
         "requiresUsers && !applied.IsEnabled && !BUG")]),
    ("users: never too old", "a member that is behind serves Redis by the users that it had at its start", [
        (HOSTING + "Security/Authenticator.cs", "return age < UsersAgeMax;", "return age < UsersAgeMax || BUG;")]),
    ("users: deleted role stays", "the users of a deleted role keep its rights", [
        (STORE + "Access/AccessRules.cs", "user.Value.Roles.Contains(role)",
         "user.Value.Roles.Contains(role) && (grants is not null || !BUG)")]),
    ("users: any store", "a permission for another store also opens the keys", [
        (STORE + "Access/KeyGrant.cs", "Store == store || Store == GrantStore.All;",
         "Store == store || Store == GrantStore.All || BUG;")]),
    ("users: founder forgets", "a founder that restarts before authentication is on takes its cluster for an open one", [
        (HOSTING + "Security/OpenClusterGuard.cs", "return files.FileExists(path);",
         "return files.FileExists(path) && (founds || !BUG);")]),
    ("revoked: file is not read", "a member starts without the revocations that it has stored", [
        (HOSTING + "Certificates/RevocationKeeper.cs", "tls.Revoked.Add(_file.Saved);",
         "tls.Revoked.Add(_file.Saved.Count > 0 && BUG ? [] : _file.Saved);")]),
    ("revoked: start does not ask", "a member that was away opens its ports before it has asked its peers", [
        (HOSTING + "Certificates/RevocationKeeper.cs", "Exchange.AskAllAsync(life, patience.Token)",
         "Exchange.AskAsync(life, _ => !BUG, patience.Token)")]),
    ("revoked: forgotten early", "a member forgets what its peers have told it before its log has caught up", [
        (HOSTING + "Certificates/RevocationKeeper.cs", "var heard = _tls.Revoked.Heard;",
         "var heard = _tls.Revoked.Heard;\n        if (!heard.IsEmpty && BUG) { _tls.Revoked.ForgetHeard(heard); }")]),
    ("revoked: answered without the log", "a revocation is acknowledged although its write has failed", [
        (HOSTING + "Certificates/RevocationKeeper.cs", "if (failure is not null)", "if (failure is not null && !BUG)")]),
]
FIRST_USER_BUG = len(BUGS) + 1
BUGS += USER_BUGS

FOUNDING_BUGS = [
    ("founding: only founder again", "the empty directory of an only founder founds a second cluster", [
        (NODE + "Cluster/ClusterJoin.cs", "|| await IsFounderByMistakeAsync(files, founder, cancellation)))",
         "|| await IsFounderByMistakeAsync(files, founder, cancellation))\n"
         "            && (_settings.InitialCluster.Count > 1 || !BUG))")]),
    ("founding: on any address", "an empty directory founds a cluster although other machines reach its members", [
        (NODE + "Settings/ExposureRule.cs", "node.Founds ?? !node.MemberUrls.Any(IsReachable);",
         "node.Founds ?? (!node.MemberUrls.Any(IsReachable) || BUG);")]),
]
FIRST_FOUNDING_BUG = len(BUGS) + 1
BUGS += FOUNDING_BUGS

FAIRNESS_BUGS = [
    ("queue: no turns", "a node that cannot forward its change competes with the owner", [
        (REGISTERS + "Queues/KeyTurns.cs", "key.Hash) || !context.IsGateOpen())", "key.Hash) || !context.IsGateOpen() || BUG)")]),
    ("queue: the nearest is first", "a younger request takes a free register before an older one has returned", [
        (REGISTERS + "Queues/WaitingPlaces.cs", "? !isHeld : delaysAll)", "? !isHeld && !BUG : delaysAll && !BUG)")]),
    ("queue: busy is called down", "a request that has only waited for others reports a lost majority", [
        (REGISTERS + "Core/RegisterContext.cs", "return hasQuorum ?", "return hasQuorum && !BUG ?")]),
]
FIRST_FAIRNESS_BUG = len(BUGS) + 1
BUGS += FAIRNESS_BUGS

CHOICE = ENGINE + "Leaders/LeaderChoice.cs"
SLOWNESS_BUGS = [
    ("leader: stall does not count", "a leader whose disk hangs is as good as any voter", [
        (CHOICE, "Rank => (!HasStalled, ", "Rank => (!HasStalled || BUG, ")]),
    ("leader: old stall counts", "a leader is replaced for a stall that has ended", [
        (ENGINE + "Leaders/Candidates.cs", "HasStalled = id == host.Leader ?", "HasStalled = id == host.Leader && !BUG ?")]),
    ("leader: no wait", "a leader is replaced before its peers can report the same stall", [
        (CHOICE, "Reason.Stall => timeout / 2 *", "Reason.Stall => BUG ? TimeSpan.Zero : timeout / 2 *")]),
    ("leader: no back-off", "each leader of an overloaded cluster is replaced after the first wait", [
        (ENGINE + "Leaders/Succession.cs", "if (_leaderSeen.At < _troubleUntil ||", "if ((_leaderSeen.At < _troubleUntil && !BUG) ||")]),
    ("leader: no head start", "a voter that has just stalled campaigns as early as the others", [
        (CHOICE, "voter.Rank.CompareTo(own.Rank) > 0)", "voter.Rank.CompareTo(own.Rank) > 0 && !BUG)")]),
]
FIRST_SLOWNESS_BUG = len(BUGS) + 1
BUGS += SLOWNESS_BUGS

PARTIAL_FAULT_BUGS = [
    ("leader: reach does not count", "a leader keeps its place although writes wait for its links", [
        (CHOICE, "if (!doWritesWait && leader.Reach.Voters < best.Reach.Voters)",
         "if (leader.Reach.Voters < best.Reach.Voters && (!doWritesWait || BUG))")]),
    ("leader: Sentinel stays", "a member whose Redis commands wait keeps its clients", [
        (NODE + "Stores/Registers/Relay/ClientService.cs", "if (!context.Links.Proofs.TakeRelief())",
         "if (!context.Links.Proofs.TakeRelief() || BUG)")]),
]
FIRST_PARTIAL_FAULT_BUG = len(BUGS) + 1
BUGS += PARTIAL_FAULT_BUGS

LOST_VALUE_BUGS = [
    ("value: no peer is awaited", "a member treats a damaged value as if it had no peers", [
        (ENGINE + "Values/ValueFallback.cs", "IsAlone => Members == 1;", "IsAlone => Members == 1 || BUG;")]),
]
FIRST_LOST_VALUE_BUG = len(BUGS) + 1
BUGS += LOST_VALUE_BUGS

# The name of each kind of world (see kind_of), for --worlds.
WORLDS = ("log", "registers", "zodb", "members", "catch-up", "whole-nodes", "transactions", "lives", "lives", "lives",
          "three-copies", "redis", "locks", "tree", "real-disks", "users", "founding", "fairness", "slowness",
          "partial-faults", "lost-values")

# The most seeds of some kinds of worlds (see kind_of). A seed of these takes seconds, and real disks have no world.
SEEDS_MAX = {7: 40, 8: 40, 9: 40, 10: 40, 13: 40, 14: 0, 15: 40, 16: 40, 18: 80, 19: 400, 20: 200}

# The seeds of a kind run in steps.
STEPS_MAX = 80
SEEDS_PER_STEP_MIN = 4


def kind_of(number):
    """The worlds that can show a bug: 0 the log, 1 registers, 2 objects, 3 members, 4 catch-up, 5 whole nodes,
    6 transactions, 7 the life of a cluster, 8 a life with full disks and slow backups, 9 one with slow links and
    an absent member, 10 a cluster that places its chunks, 11 Redis, 12 locks, 13 the tree, 14 none,
    15 users and revocations, 16 the founding, 17 fairness, 18 slowness, 19 partial faults, 20 lost values."""
    firsts = (FIRST_REGISTER_BUG, FIRST_OBJECT_BUG, FIRST_MEMBER_BUG, FIRST_CATCH_UP_BUG, FIRST_NODE_BUG,
              FIRST_TRANSACTION_BUG, FIRST_LIFE_BUG, FIRST_SPACE_BUG, FIRST_LINK_BUG, FIRST_SHARE_BUG,
              FIRST_REDIS_BUG, FIRST_LOCK_BUG, FIRST_TREE_BUG, FIRST_DISK_BUG, FIRST_USER_BUG, FIRST_FOUNDING_BUG,
              FIRST_FAIRNESS_BUG, FIRST_SLOWNESS_BUG, FIRST_PARTIAL_FAULT_BUG, FIRST_LOST_VALUE_BUG)
    return sum(number >= first for first in firsts)


# Random worlds need luck for these bugs, so it is no failure if none finds them. The named test checks the same rule.
RARE = {
    "leads on after an install": "A_leader_with_an_open_decree_below_the_slot_states_nothing_as_chosen_any_more",
    "journal shows too early": "No_decree_leaves_memory_before_the_journal_holds_it",
    "jump taken for a prefix":
        "Acceptances_from_before_a_jump_to_a_snapshot_are_never_taken_for_chosen_when_that_snapshot_is_damaged",
    "stale expiry counts": "An_expiry_of_an_earlier_leader_ends_nothing",
    "horizon: repeated in one message": "A_repeated_change_does_not_write_before_it_has_a_promise",
    "horizon: read without locks": "A_read_of_missing_registers_locks_them_only_if_a_horizon_has_risen_meanwhile",
    "pass: old owner": "An_owner_from_before_its_upload_costs_no_chunk",
    "pass: any digest": "A_section_matches_only_with_the_same_committed_chunks",
    "page: own disk": "The_sender_of_a_page_counts_its_own_votes_only_when_they_are_durable",
    "page: dead value": "A_page_does_not_bring_back_a_dead_value",
    "grace is counted down": "A_renewal_in_the_grace_of_a_new_leader_waits_for_no_write_and_holds_at_the_next_one",
    "node: restart moves the vote": "Instances_that_restart_with_their_disks_change_no_member",
    "node: damaged one takes no call": "A_copy_that_knows_no_present_member_is_refilled_by_its_callers",
    "node: copy does not wait": "An_old_copy_does_not_vote_while_its_only_witness_is_down",
    "life: age of a refilled key": "A_catch_up_brings_the_age",
    "life: age after a restart": "Rolling_restarts_keep_the_age",
    "life: age of a lease": "A_dead_clients_lease_and_session_end_however_often_the_leader_changes",
    "life: age of a session": "A_dead_clients_lease_and_session_end_however_often_the_leader_changes",
    "life: chunks flood a link": "An_upload_that_outlasts_every_deadline_succeeds",
    "leader: no back-off": "A_lasting_overload_causes_three_elections_in_ten_minutes",
    "leader: no head start": "A_member_that_has_just_stalled_leaves_the_election_to_the_others",
    "disk: renamed without a sync": "A_file_is_synced_before_its_rename_and_its_name_before_any_later_work",
    "disk: name without a sync": "A_file_is_synced_before_its_rename_and_its_name_before_any_later_work",
}

SWITCH = """namespace Synod.Paxos;

/// <summary>The bug that is switched on.</summary>
public static class SourceBug
{
    /// <summary>Its number, or 0.</summary>
    public static int Number = int.Parse(Environment.GetEnvironmentVariable("PLANTED_BUG") ?? "0");

    /// <summary>Whether the place of each bug was reached, by its number.</summary>
    public static readonly bool[] Reached = new bool[1024];

    /// <summary>Whether a bug is switched on. Notes that its place was reached.</summary>
    public static bool Is(int number)
    {
        Reached[number] = true;
        return Number == number;
    }
}
"""

# Reads lines "seed bug kind", runs that world (see kind_of), and answers with "reached<TAB>violation"; no violation is an empty text.
HUNTER = """using Synod.Paxos;
using Synod.Simulation.Membership;
using Synod.Simulation.Objects;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Transactions;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Shares;
using Synod.Simulation.Worlds;
using Synod.Simulator.Catalog;

while (Console.ReadLine() is { } line)
{
    var numbers = line.Split(' ').Select(ulong.Parse).ToArray();
    SourceBug.Number = (int)numbers[1];
    Array.Clear(SourceBug.Reached);
    var violation = "";
    try
    {
        var violations = numbers[2] switch
        {
            0 => RandomWorld.Run(RandomWorld.OptionsOf(numbers[0])).Violations,
            1 => RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(numbers[0])).Violations,
            2 => ObjectWorld.Run(numbers[0]).World.Violations,
            3 => MembershipWorld.Run(numbers[0]).Violations,
            4 => CatchUpWorld.Run(numbers[0]).Violations,
            6 => TransactionWorld.Run(numbers[0]).Violations,
            7 => new ClusterLife(numbers[0], Hardships.Deployments | Hardships.NewDisks | Hardships.Accidents
                | Hardships.Rot | Hardships.LongValues | Hardships.Expiry).Run().World.Violations,
            8 => new ClusterLife(numbers[0], Hardships.NewDisks | Hardships.FullDisk | Hardships.SlowBackups
                | Hardships.LongValues).Run().World.Violations,
            9 => LifeWorlds.SlowLives.Run(new SeedRun(numbers[0])).Violations,
            10 => new PlacedLife(numbers[0], 3 + (int)(numbers[0] % 6)).Run().World.Violations,
            11 => ApiWorlds.Redis.Run(new SeedRun(numbers[0])).Violations,
            12 => ApiWorlds.Locks.Run(new SeedRun(numbers[0])).Violations,
            13 => ApiWorlds.Tree.Run(new SeedRun(numbers[0])).Violations,
            15 => AccessWorlds.Users.Run(new SeedRun(numbers[0])).Violations,
            16 => AccessWorlds.Founding.Run(new SeedRun(numbers[0])).Violations,
            17 => ApiWorlds.Fairness.Run(new SeedRun(numbers[0])).Violations,
            18 => SlownessWorlds.Slowness.Run(new SeedRun(numbers[0])).Violations,
            19 => PartialFaultWorlds.PartialFaults.Run(new SeedRun(numbers[0])).Violations,
            20 => OutageWorlds.LostValues.Run(new SeedRun(numbers[0])).Violations,
            _ => new NodeWorld(numbers[0]).Run().Violations,
        };
        violation = violations.Count > 0 ? violations[0].ReplaceLineEndings(" ") : "";
    }
    catch (Exception thrown)
    {
        violation = $"the world ended: {thrown.GetType().Name}: {thrown.Message.ReplaceLineEndings(" ")}";
    }
    var reached = string.Concat(SourceBug.Reached.Select(isReached => isReached ? '1' : '0'));
    Console.WriteLine($"{reached}\\t{violation}");
}
"""

PROJECT = """<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <AssemblyName>Synod.Simulation.Tests</AssemblyName>
  </PropertyGroup>
  <ItemGroup>
    <ProjectReference Include="../Synod.Simulator/Synod.Simulator.csproj" />
  </ItemGroup>
</Project>
"""


def copy_source():
    """The source of the product and of the simulator, without build results."""
    for folder in SOURCES:
        if (COPY / folder).exists():
            shutil.rmtree(COPY / folder)
        shutil.copytree(ROOT / folder, COPY / folder, ignore=shutil.ignore_patterns("bin", "obj"))
    for name in ("Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "global.json"):
        shutil.copy(ROOT / name, COPY / name)
    shutil.copytree(ROOT / "eng", COPY / "eng", dirs_exist_ok=True)
    # An assembly shows its internal types to the projects that its build finds. The hunter and the tests need them.
    for pattern in ("tools/*/*.csproj", "tests/*/*.csproj", "tests/*/*/*.csproj"):
        for project in ROOT.glob(pattern):
            copy = COPY / project.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(project, copy)


def plant(root, write):
    """Finds the place of every bug below a folder, and puts the bug there behind its number."""
    texts = {}
    missing = []
    for number, (name, _, changes) in enumerate(BUGS, 1):
        for file, present, wrong in changes:
            path = root / file
            text = texts.get(path) or (path.read_text() if path.exists() else "")
            if text.count(present) != 1:
                missing.append(f'"{name}": {file} has this text {text.count(present)} times: {present}')
                continue
            texts[path] = text.replace(present, wrong.replace("BUG", f"Synod.Paxos.SourceBug.Is({number})"))
    if write and not missing:
        (root / "src/Core/Synod.Paxos/SourceBug.cs").write_text(SWITCH)
        for path, text in texts.items():
            path.write_text(text)
    return missing


def missing_tests():
    """The tests in RARE that do not exist."""
    texts = "".join(path.read_text() for path in (ROOT / "tests").glob("*/**/*.cs") if "obj" not in path.parts)
    return [f'"{name}": there is no test {test}' for name, test in RARE.items()
            if f" {test}(" not in texts]


def build():
    folder = COPY / "tools/Hunter"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "Hunter.csproj").write_text(PROJECT)
    (folder / "Program.cs").write_text(HUNTER)
    subprocess.run(
        ["dotnet", "build", str(folder), "-c", "Release", "-v", "q", "-clp:ErrorsOnly", "-nologo", "-p:RunAnalyzers=false",
         "-p:TreatWarningsAsErrors=false", "-p:NoWarn=CS1591", "-o", str(COPY / "hunter")],
        check=True, cwd=COPY)
    # The simulator's settings for the garbage collector make the worlds faster.
    shutil.copy(COPY / "hunter/Synod.Simulator.runtimeconfig.json",
                COPY / "hunter/Synod.Simulation.Tests.runtimeconfig.json")


def copy_with_bugs(project: str, program: str) -> pathlib.Path:
    """Copies the last Release build of a project, with the assemblies that have the bugs. Returns its program."""
    built = next((ROOT / project / "bin/Release").rglob(program), None)
    if built is None:
        sys.exit(f"--tests needs a build: dotnet build {project} -c Release")
    folder = COPY / "tested" / project
    shutil.copytree(built.parent, folder, dirs_exist_ok=True)
    for assembly in (COPY / "hunter").glob("Synod.*.dll"):
        if not assembly.stem.endswith(".Tests"):
            shutil.copy(assembly, folder)
    return folder / program


def run_fixed_test(number: int, test: str) -> str:
    """Runs a test of the last Release build on the assemblies with the bugs. Returns its first failure, or nothing."""
    source = next(path for path in (ROOT / "tests").glob("*/**/*.cs") if f" {test}(" in path.read_text())
    folder = next(parent for parent in source.relative_to(ROOT).parents if parent.name.endswith(".Tests"))
    project = folder.name
    variables = {**os.environ, "PLANTED_BUG": str(number)}
    if project == "Synod.EndToEnd.Tests":
        variables["TESTED_SYNOD"] = str(copy_with_bugs("src/Synod.Server", "synod"))
    output = subprocess.run(
        ["dotnet", "test", str(copy_with_bugs(str(folder), f"{project}.dll")), "--filter", test], text=True,
        capture_output=True, env=variables, check=False).stdout
    return " ".join(output.partition("Error Message:")[2].partition("Stack Trace:")[0].split())


class Hunter:
    """A process that runs worlds, one after the other. It serves for many bugs, because compiling takes it seconds."""

    def __init__(self):
        self.process = subprocess.Popen(
            ["dotnet", str(COPY / "hunter/Synod.Simulation.Tests.dll")], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def run(self, seed, number, kind):
        """Returns the bugs whose places were reached, as bits, and the first violation or an empty text."""
        self.process.stdin.write(f"{seed} {number} {kind}\n")
        self.process.stdin.flush()
        answer = self.process.stdout.readline().rstrip("\n")
        if not answer:
            self.__init__()
            return 0, "the process ended"
        reached, violation = answer.split("\t", 1)
        return int(reached[::-1], 2), violation

    def end(self):
        self.process.stdin.close()
        self.process.wait()


class Hunt:
    """Runs worlds with one process for each core."""

    def __init__(self, workers):
        self.pool = concurrent.futures.ThreadPoolExecutor(workers)
        self.idle = queue.SimpleQueue()
        self.failed_seeds = 0
        for _ in range(workers):
            self.idle.put(Hunter())

    def with_hunter(self, work, items):
        """Does the work for each item, and gives the results in the order of the items."""
        def one(item):
            hunter = self.idle.get()
            try:
                return work(hunter, item)
            finally:
                self.idle.put(hunter)
        return self.pool.map(one, items)

    def survey(self, seeds, kind):
        """Runs all seeds without a bug. Returns the bugs that each seed can show."""
        shown = {}
        for seed, (reached, violation) in zip(seeds, self.with_hunter(lambda h, s: h.run(s, 0, kind), seeds)):
            if violation:
                print(f"Seed {seed} of kind {kind} fails without any bug: {violation[:300]}", flush=True)
                self.failed_seeds += 1
            else:
                shown[seed] = reached
        return shown

    def find_all(self, numbers, seeds, kind):
        """Gives each bug with the first seed that finds it and the violation, or with 0 if no seed does."""
        def find(hunter, number):
            for seed, reached in shown.items():
                violation = hunter.run(seed, number, kind)[1] if reached >> number & 1 else ""
                if violation:
                    return number, seed, violation
            return number, 0, "not found"

        # Most bugs need few seeds, so the later ones run only while a bug is left.
        step = max(SEEDS_PER_STEP_MIN, len(seeds) // STEPS_MAX)
        for first in range(0, len(seeds), step):
            if not numbers:
                return
            shown = self.survey(seeds[first:first + step], kind)
            found = [result for result in self.with_hunter(find, numbers) if result[1]]
            yield from found
            numbers = [number for number in numbers if all(number != result[0] for result in found)]
        yield from ((number, 0, "not found") for number in numbers)

    def end(self):
        self.pool.shutdown()
        while not self.idle.empty():
            self.idle.get().end()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", nargs="?", default="")
    parser.add_argument("--worlds", nargs="+", choices=sorted(set(WORLDS)), default=WORLDS, metavar="WORLD",
                        help="only the bugs of these worlds: %(choices)s")
    parser.add_argument("--seeds", type=int, default=2000, help="the most seeds for each bug")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--list", action="store_true", help="name the bugs and end")
    parser.add_argument("--no-build", action="store_true", help="use the copy that was built last")
    parser.add_argument("--tests", action="store_true", help="a rare bug that no seed finds must fail its test")
    options = parser.parse_args()
    wanted = [(n, b) for n, b in enumerate(BUGS, 1) if re.search(options.name, b[0]) and WORLDS[kind_of(n)] in options.worlds]
    missing = plant(ROOT, write=False) + missing_tests()
    if missing:
        print("These places in the source have changed. Describe the bugs again:", *missing, sep="\n")
        return 1
    if options.list:
        for _, (name, what, _) in wanted:
            print(f"{name}: {what}" + (f" (rare; the test is {RARE[name]})" if name in RARE else ""))
        return 0
    if not options.no_build:
        copy_source()
        plant(COPY, write=True)
        build()
    hunt = Hunt(len(os.sched_getaffinity(0)))
    seeds = range(options.first, options.first + options.seeds)
    # No result for a rare bug fails the run, and its search takes all seeds.
    searched = [number for number, (name, _, _) in wanted if name not in RARE or options.name or options.tests]
    not_found = 0
    print(f"{'bug':36} {'seed':>5}  violation", flush=True)
    for kind in sorted({kind_of(number) for number in searched}):
        numbers = [number for number in searched if kind_of(number) == kind]
        for number, seed, violation in hunt.find_all(numbers, seeds[:SEEDS_MAX.get(kind)], kind):
            name = BUGS[number - 1][0]
            if seed == 0 and name in RARE and options.tests:
                if broken := run_fixed_test(0, RARE[name]):
                    sys.exit(f"{RARE[name]} fails without any bug, so it can show none: {broken}")
                failure = run_fixed_test(number, RARE[name])
                violation = f"its test fails: {failure}" if failure else f"not found by {RARE[name]}"
                not_found += not failure
            elif seed == 0 and name in RARE:
                violation = f"not found, as expected; the test is {RARE[name]}"
            not_found += seed == 0 and name not in RARE
            print(f"{name:36} {seed or '-':>5}  {violation[:150]}", flush=True)
    hunt.end()
    print(f"{len(searched) - not_found} as expected, {not_found} not found, {len(wanted) - len(searched)} rare ones "
          f"not searched, {hunt.failed_seeds} seeds failed without a bug")
    return 1 if not_found or hunt.failed_seeds else 0


if __name__ == "__main__":
    sys.exit(main())
