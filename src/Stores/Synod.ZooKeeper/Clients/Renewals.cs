using System.Collections.Concurrent;
using Synod.Contracts.Messages;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper.Clients;

/// <summary>Asks the leader to renew the sessions of this member's clients, many with one question.</summary>
internal sealed class Renewals(TreeService service)
{
    private const int SessionsPerQuestionMax = LeaderQuery.BytesMax / sizeof(long);

    /// <summary>With one, a question that was lost would delay all sessions until the engine repeats it.</summary>
    private const int QuestionsMax = 2;

    private const string NoLeader = "this member reaches no leader that could renew the session";

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Each connection is in one of these queues, or in one question, at most once.</summary>
    private readonly Queue<ClientHandler> _waiting = new();
    private readonly Queue<(ClientHandler Client, Instant Due)> _deferred = new();
    private readonly ConcurrentQueue<Question> _ended = new();
    private int _questions;
    private Instant _checkAt;

    public void Add(ClientHandler client) => _waiting.Enqueue(client);

    public void TakeAnswers(Instant now)
    {
        for (; _ended.TryDequeue(out var question); _questions--)
        {
            for (var i = 0; i < question.Clients.Count; i++)
            {
                var client = question.Clients[i];
                switch (question.Answer is { } answer ? (Renewal?)answer[i] : null)
                {
                    case Renewal.Renewed:
                        client.Renewed(question.AskedAt);
                        break;
                    case Renewal.AskAgain:
                        _deferred.Enqueue((client, now + AskAgainAfter));
                        break;
                    case Renewal.Gone:
                        client.Detach();
                        break;
                    default:
                        client.Close(NoLeader);
                        break;
                }
            }
        }
    }

    /// <returns>When the next turn is due.</returns>
    public Instant Ask(Instant now)
    {
        while (_deferred.TryPeek(out var first) && first.Due <= now)
        {
            _waiting.Enqueue(_deferred.Dequeue().Client);
        }
        while (_waiting.Count > 0 && _questions < QuestionsMax)
        {
            var sessions = new ByteWriter(Math.Min(_waiting.Count, SessionsPerQuestionMax) * sizeof(long));
            List<ClientHandler> clients = [];
            while (clients.Count < SessionsPerQuestionMax && _waiting.TryDequeue(out var client))
            {
                if (!client.IsClosed)
                {
                    clients.Add(client);
                    sessions.Long(client.Session!.Id);
                }
            }
            _questions++;
            service.Node.Submit(new Question(this, sessions.Memory, clients, service.Options.Clock.Now));
        }
        return _questions == 0 && _deferred.Count == 0 ? Instant.Never
            : Instant.Min(CloseOverdue(now), _deferred.TryPeek(out var next) ? next.Due : Instant.Never);
    }

    /// <summary>The engine gives a question up after a time of its own, which can exceed a session's timeout.</summary>
    /// <returns>When the next check is due.</returns>
    private Instant CloseOverdue(Instant now)
    {
        if (now >= _checkAt)
        {
            _checkAt = now + CheckEvery;
            var moment = service.Options.Clock.Now;
            service.Attached.Where(client => client.IsOverdue(moment)).ToList()
                .ForEach(static client => client.Close(NoLeader));
        }
        return _checkAt;
    }

    /// <summary>Called by the core actor.</summary>
    private void End(Question question)
    {
        _ended.Enqueue(question);
        service.Wake();
    }

    private sealed class Question(
        Renewals renewals, ReadOnlyMemory<byte> sessions, List<ClientHandler> clients, Moment askedAt)
        : LeaderQuery(sessions)
    {
        public List<ClientHandler> Clients => clients;

        public Moment AskedAt => askedAt;

        /// <summary>Null after a failure.</summary>
        public byte[]? Answer { get; private set; }

        public override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age)
        {
            if (answer.Length != clients.Count)
            {
                return false;
            }
            Answer = answer.ToArray();
            renewals.End(this);
            return true;
        }

        public override void Fail(Failure failure) => renewals.End(this);
    }
}
