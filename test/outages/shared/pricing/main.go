// The gRPC server of pricing.proto. Its messages are well-known types, so it needs no generated code.
package main

import (
	"context"
	"log"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"outages/shared"
)

func currentPrice() *wrapperspb.Int32Value {
	return wrapperspb.Int32(int32(1000 + time.Now().Unix()%500))
}

func quote(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	var item wrapperspb.StringValue
	if err := decode(&item); err != nil {
		return nil, err
	}
	log.Printf("quoted %s", item.Value)
	return currentPrice(), nil
}

func watch(_ any, stream grpc.ServerStream) error {
	var item wrapperspb.StringValue
	if err := stream.RecvMsg(&item); err != nil {
		return err
	}
	log.Printf("watching %s", item.Value)
	for {
		if err := stream.SendMsg(currentPrice()); err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func main() {
	server := grpc.NewServer()
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: "shop.Pricing",
		Methods:     []grpc.MethodDesc{{MethodName: "Quote", Handler: quote}},
		Streams:     []grpc.StreamDesc{{StreamName: "Watch", Handler: watch, ServerStreams: true}},
	}, nil)
	log.Fatal(server.Serve(shared.Listen()))
}
