namespace Synod.Api.Etcd.Hosting;

/// <summary>The limits that all requests of the API share.</summary>
/// <param name="Calls">Limits open calls.</param>
/// <param name="Answers">Limits the memory of answers.</param>
/// <param name="Requests">Limits the memory of requests that have not arrived completely.</param>
internal sealed record RequestLimits(OpenCalls Calls, AnswerBudget Answers, AnswerBudget Requests);
