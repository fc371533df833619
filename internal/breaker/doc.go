// Package breaker bounds the memory of requests and responses in flight, like OpenSearch's
// circuit breakers. The nodes of a process each get a [Breaker.Share] of one [Breaker]. Each request has
// an [Account], on which it reserves an estimate before it allocates:
//
//	account := breaker.Account{Breaker: shared}
//	defer account.ReleaseAll()
//	if err := account.Reserve("<http_request>", breaker.MeasureJSON(body).Decoded); err != nil {
//		return err // a 429
//	}
//
// Everything is safe for concurrent use.
package breaker
