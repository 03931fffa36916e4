// Serves a price from memory, which a gRPC stream keeps current. The broken form does not open the stream again once it broke.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"outages/shared"
)

// The server sends ten prices a second, so a connection that is silent for this long is dead.
const maxSilence = 2 * time.Second

var cents atomic.Int32

// watch stores prices until its stream breaks. Each call has a connection of its own.
func watch() error {
	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	connection, err := grpc.NewClient("passthrough:///"+os.Getenv("PRICING_ADDRESS"), plaintext, grpc.WithNoProxy())
	if err != nil {
		return err
	}
	defer connection.Close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	watchdog := time.AfterFunc(maxSilence, cancel)
	defer watchdog.Stop()
	stream, err := connection.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, "/shop.Pricing/Watch")
	if err != nil {
		return err
	}
	if err := stream.SendMsg(wrapperspb.String("mug")); err != nil {
		return err
	}
	for {
		var price wrapperspb.Int32Value
		if err := stream.RecvMsg(&price); err != nil {
			return err
		}
		watchdog.Reset(maxSilence)
		if cents.Swap(price.Value) != price.Value {
			log.Printf("the price is now %d", price.Value)
		}
	}
}

func keepWatching() {
	for {
		log.Printf("the stream has ended: %v", watch())
		if shared.IsBroken && cents.Load() != 0 {
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
}

func main() {
	go keepWatching()
	shared.Serve(shared.Routes{"GET /price": func(context.Context) (any, error) {
		if cents.Load() == 0 {
			return nil, errors.New("no price has arrived yet")
		}
		return map[string]int32{"cents": cents.Load()}, nil
	}})
}
